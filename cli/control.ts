import { order } from "../faces/client/control/mod.ts";
import { Exit } from "./exit.ts";
import { reach, type Where } from "./reach.ts";

const CTL = "/ctl";

export interface OrderOptions {
  readonly before?: boolean;
  readonly after?: boolean;
  readonly create?: boolean;
}

/** `-b`, `-a` and `-c` for a control line. Without `-b` or `-a`, the new mount replaces the existing one. */
export function orderFlags({ before, after, create }: OrderOptions): string[] {
  if (before && after) throw new Exit("usage", "--before and --after exclude each other");
  return [...(before ? ["-b"] : []), ...(after ? ["-a"] : []), ...(create ? ["-c"] : [])];
}

/** Writes one line to the node's `/ctl`. The reason for a refusal is fetched from the node's log. */
export async function control(words: readonly string[], where: Where): Promise<void> {
  await using tree = await reach(where);
  await order(tree, words, CTL);
}
