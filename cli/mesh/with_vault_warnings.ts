import type { Tree } from "../../9p/mod.ts";
import { type LoggedError, readErrors } from "../../faces/client/control/mod.ts";
import { visible, warn } from "../base/output.ts";
import { announceLosses } from "../../services/jobs/announce_losses.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

/**
 * Runs a command that may end a node's right to write, and prints the failures of vaults meanwhile.
 * It first announces what `words`, its line of `/mesh/ctl`, would make unreachable.
 * A vault that cannot be read must not prevent a removal, but may have the only copy of that node's changes.
 */
export async function withVaultWarnings<Result>(
  tree: Tree,
  words: string[] | undefined,
  command: () => Promise<Result>,
): Promise<Result> {
  const announced = words ? await announceLosses(TERMINAL, tree, { kind: "mesh", words }) : [];
  const known = new Set((await vaultErrors(tree)).map(({ time }) => time));
  const result = await command();
  for (const { time, reason } of await vaultErrors(tree)) {
    if (!known.has(time) && !announced.includes(reason)) warn(visible(reason));
  }
  return result;
}

async function vaultErrors(tree: Tree): Promise<LoggedError[]> {
  return (await readErrors(tree).catch(() => [])).filter(({ request }) => request === "vault");
}
