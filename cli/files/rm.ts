import type { Command } from "../base/command_line/command.ts";
import { Qt } from "../../9p/client_only.ts";
import { Errno, errnoOf, reasonOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { cleanPath, removeTree } from "../base/tree_paths.ts";
import { failureOn } from "../base/on_path.ts";
import { machinePathRefusals } from "../base/paths/tree_only.ts";
import { checkConflictClosed } from "./check_conflict_closed.ts";
import { withdrawPolicy } from "./withdraw_policy.ts";

interface Options extends ConnectOptions {
  recursive?: boolean;
  force?: boolean;
  verbose?: boolean;
  dryRun?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<path...>", "the files to remove")
    .option("-r, --recursive", "remove directories with everything in them")
    .option("-f, --force", "ignore files that do not exist")
    .option("-v, --verbose", "name each path when it is removed")
    .option("--dry-run", "show the changes without making them")
    .details(`
Examples:
  lux9 rm /data/old.txt
  lux9 rm -r /data/project`)
    .action(rm);
}

async function rm(paths: string[], options: Options): Promise<void> {
  const ofMachine = await machinePathRefusals(paths.filter((path) => !refusalOf(path)), options);
  await using tree = await connectToNode(options);
  let failed = 0;
  const fail = (path: string, thrown: unknown) => {
    failed++;
    warn(`${visible(path)}: ${reasonOf(thrown)}`);
  };
  for (const given of paths) {
    const refusal = refusalOf(given);
    if (refusal !== undefined) {
      if (given !== "" || !options.force) fail(given || '""', new Exit("failed", refusal));
      continue;
    }
    if (ofMachine.has(given)) {
      warn(ofMachine.get(given)!.message);
      if (!options.force) failed++;
      continue;
    }
    const path = cleanPath(given);
    try {
      const isDirectory = (await tree.stat(path)).qid.type & Qt.DIR;
      if (isDirectory && !options.recursive) {
        throw new Exit("failed", "It is a directory: add -r to remove it with everything in it");
      }
      await checkConflictClosed(tree, path);
      if (isDirectory) {
        const { confirmEndOfSync }: typeof import("./confirm_end_of_sync.ts") = await import(
          import.meta.resolve("./confirm_end_of_sync.ts")
        );
        await confirmEndOfSync(tree, path, "Deleting", options);
      }
      if (options.dryRun) {
        print(`Would remove ${visible(path)}${isDirectory ? " with everything in it" : ""}`);
        continue;
      }
      if (!isDirectory) {
        await withdrawPolicy(tree, path);
        await tree.remove(path);
      } else if (!await removeTree(tree, path, fail)) continue;
      if (options.verbose) print(`removed ${visible(path)}`);
    } catch (thrown) {
      if (options.force && errnoOf(thrown) === Errno.ENOENT) continue;
      failed++;
      warn(await failureOn(path, thrown));
    }
  }
  if (failed > 0) throw new Exit("failed", "");
}

/** As rm(1). An empty variable in a script would otherwise name the root, with every volume and served folder below it. */
function refusalOf(given: string): string | undefined {
  if (given === "") return "No such file or directory";
  if (cleanPath(given) === "/") {
    return "It is the root of the tree: name the files to remove by their paths from /";
  }
  if (/\/\.\.\/*$/.test(given)) return "It ends in ..: name the directory itself";
}
