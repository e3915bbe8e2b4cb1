import type { Command } from "../../base/command_line/command.ts";
import { locate } from "../../base/paths/locate.ts";
import { onPath } from "../../base/on_path.ts";
import { print, visible } from "../../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import {
  checkRemovable,
  checkReplaceable,
  conflictAt,
  discard,
  isThere,
  replaceWith,
} from "../../../faces/client/conflicts/mod.ts";
import { checkIntegrity } from "../../../faces/client/databases/mod.ts";
import { exitOnRefusal, PRINTED_NOTICES } from "../../base/terminal/job_messages.ts";

interface Options extends ConnectOptions {
  keep?: boolean;
  dryRun?: boolean;
}

export function defineResolve(command: Command): void {
  withConnectOptions(command)
    .argument("<path...>", "conflict files")
    .option("--keep", "replace the version that won with the conflict file")
    .option("--dry-run", "show the changes without making them")
    .details(`
Without --keep, the conflict file is removed and the version that won stays. The version that is removed or replaced
stays in the file's history, except in /agreed. An SQLite database is removed or moved together with its -wal, -shm and -journal.

Examples:
  lux9 conflicts resolve /data/plan.md.conflict-Qm4-1c2d3e4f
  lux9 conflicts resolve --keep /data/plan.ods.conflict-Qm4-1c2d3e4f`)
    .action(resolve);
}

async function resolve(given: readonly string[], { keep, dryRun, ...options }: Options): Promise<void> {
  const { paths, connectOptions } = await locate(given, options, {
    prefersHere: true,
    changes: true,
    mustExist: true,
  });
  await using tree = await connectToNode(connectOptions);
  for (const path of paths) {
    const { of } = await onPath(path, () => conflictAt(tree, path));
    const kept = keep ? path : of;
    const advice = `To keep that one, resolve the conflict ${keep ? "without" : "with"} --keep`;
    const choice = { kept, name: kept, other: { path: keep ? of : path, advice } };
    await checkIntegrity(tree, choice, PRINTED_NOTICES.warn).catch(exitOnRefusal);
    if (dryRun) {
      await onPath(path, () => keep ? checkReplaceable(tree, of) : checkRemovable(tree, path));
      print(`Would ${keep ? `replace ${visible(of)} with` : "remove"} ${visible(path)}`);
    } else if (keep) {
      await onPath(path, () => replaceWith(tree, path, of));
      print(`Replaced ${visible(of)} with ${visible(path)}`);
    } else {
      await onPath(path, () => discard(tree, path));
      const rest = await onPath(of, () => isThere(tree, of)) ? "stays" : "does not exist";
      print(`Removed ${visible(path)}; ${visible(of)} ${rest}`);
    }
  }
}
