import type { Tree } from "../9p/mod.ts";
import { ask } from "../faces/client/control/mod.ts";
import type { HolderChange, Loss } from "../services/vaults/mod.ts";
import { reasonOf, unless } from "../os/mod.ts";
import { Exit } from "./exit.ts";
import { visible, warn } from "./output.ts";

/**
 * Prints what a change would make unreachable, before it is made, and returns those warnings. Exits with 1 if the node's
 * guard for the last copy would refuse it.
 */
export async function announceLosses(tree: Tree, change: HolderChange): Promise<string[]> {
  let answer = "[]";
  try {
    const preview = ask(tree, [JSON.stringify({ do: "losses", change })], "/vaults.ctl");
    // An older node has no preview, and only the owner may ask for one.
    answer = await unless(["ENOENT", "EINVAL", "EACCES", "EPERM", "EROFS"], preview) ?? answer;
  } catch (thrown) {
    // The node checks the change itself in any case.
    warn(visible(`It is unknown whether this makes data unreachable: ${reasonOf(thrown)}`));
  }
  const losses: Loss[] = JSON.parse(answer);
  const refused = losses.find(({ isRefused }) => isRefused);
  if (refused) throw new Exit("failed", visible(refused.text));
  for (const { text } of losses) warn(visible(text));
  return losses.map(({ text }) => text);
}
