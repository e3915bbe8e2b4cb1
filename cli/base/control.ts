import { order } from "../../faces/client/control/mod.ts";
import { type ConnectOptions, connectToNode } from "./connect.ts";

const CTL = "/ctl";

/** Writes one line to the node's `/ctl`. The reason for a refusal is fetched from the node's log. */
export async function control(words: readonly string[], options: ConnectOptions): Promise<void> {
  await using tree = await connectToNode(options);
  await order(tree, words, CTL);
}
