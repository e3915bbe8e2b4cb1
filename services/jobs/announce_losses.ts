import type { Tree } from "../../9p/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import type { HolderChange, Loss } from "../vaults/mod.ts";
import { Exit, ignoreErrno, reasonOf } from "../../os/mod.ts";
import { visible } from "../../lib/text/escape.ts";
import type { FrontEnd } from "./front_end.ts";

/**
 * Prints what a change would make unreachable, before it is made, and returns those warnings. Exits with 1 if the node's
 * guard for the last copy would refuse it.
 */
export async function announceLosses(ui: FrontEnd, tree: Tree, change: HolderChange): Promise<string[]> {
  let answer = "[]";
  try {
    const preview = ask(tree, [JSON.stringify({ do: "losses", change })], "/vaults.ctl");
    // Only the owner may ask for a preview.
    answer = await ignoreErrno(["ENOENT", "EACCES", "EPERM", "EROFS"], preview) ?? answer;
  } catch (thrown) {
    // The node checks the change itself in any case.
    ui.warn(visible(`It is unknown whether this makes data unreachable: ${reasonOf(thrown)}`));
  }
  const losses: Loss[] = JSON.parse(answer);
  const refused = losses.find(({ isRefused }) => isRefused);
  if (refused) throw new Exit("failed", visible(refused.text));
  for (const { text } of losses) ui.warn(visible(text));
  return losses.map(({ text }) => text);
}
