import type { Tree } from "../../9p/mod.ts";
import { syncWarning } from "../../faces/client/places/mod.ts";
import { Exit } from "../base/exit.ts";
import { visible, warn } from "../base/output.ts";
import { saysYes } from "../base/terminal/confirmed.ts";

/** Warns before a change ends a folder's sync, and asks at a terminal. A script goes on. */
export async function confirmEndOfSync(
  tree: Tree,
  path: string,
  change: "Moving" | "Deleting",
  { force, dryRun }: { force?: boolean; dryRun?: boolean },
): Promise<void> {
  const warning = await syncWarning(tree, path, change);
  if (warning === undefined) return;
  warn(`${visible(warning)}: see lux9 folder ls`);
  if (force || dryRun || !Deno.stdin.isTerminal() || !Deno.stdout.isTerminal()) return;
  if (!saysYes("Go on?")) throw new Exit("failed", "It was left as it is");
}
