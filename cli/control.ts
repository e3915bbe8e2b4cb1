import { order } from "../faces/client/control/mod.ts";
import { reach, type Where } from "./reach.ts";

const CTL = "/ctl";

/** Writes one line to the node's `/ctl`. The reason for a refusal is fetched from the node's log. */
export async function control(words: readonly string[], where: Where): Promise<void> {
  await using tree = await reach(where);
  await order(tree, words, CTL);
}
