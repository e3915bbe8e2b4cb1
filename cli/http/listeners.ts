import type { Tree } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";

/** The node's HTTP listeners, as `/status.json` has them. */
export interface HttpListeners {
  readonly http?: readonly string[];
  /** The one that `lux9 open` has started. It ends with the node, and the next one has another port. */
  readonly httpUntilStop?: string;
}

export async function listenersOf(tree: Tree): Promise<HttpListeners> {
  return JSON.parse(await tree.readText("/status.json"));
}

/** Makes the node serve HTTP on loopback until it stops. Only its owner may ask for that. */
export function startLoopbackListener(tree: Tree): Promise<void> {
  return order(tree, ["http", "loopback"], "/ctl");
}

/** Unlike a flag of `lux9 up`, this works while the node runs. */
export function lastingListenerStep(home: string): string {
  return `add http: ["127.0.0.1:8090"] to ${home}/lux9.yaml, and run lux9 apply`;
}
