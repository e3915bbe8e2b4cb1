import type { Tree } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";

/** The node's HTTP listeners, as `/status.json` has them. */
export interface HttpListeners {
  /** Those that are open. */
  readonly http?: readonly string[];
  /** The port of the one that `lux9 open` has made. */
  readonly httpLoopbackPort?: number;
  /** Why others are not open yet. */
  readonly httpWaiting?: string;
}

export async function listenersOf(tree: Tree): Promise<HttpListeners> {
  return JSON.parse(await tree.readText("/status.json"));
}

/** Makes the node serve HTTP on loopback, also after restarts, or ends that. Only its owner may ask for it. */
export function switchLoopbackListener(tree: Tree, isOn: boolean): Promise<void> {
  return order(tree, ["http", "loopback", ...isOn ? [] : ["off"]], "/ctl");
}
