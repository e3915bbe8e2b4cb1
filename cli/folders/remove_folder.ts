import { Option } from "commander";
import type { Tree } from "../../9p/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { shellWord, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";
import {
  folderOf,
  type FolderRow,
  foldersOf,
  isGone,
  orderFolder,
} from "../../services/jobs/folders/folder_files.ts";
import { removalWords, removeFolder } from "../../services/jobs/folders/remove_folder.ts";
import { lostFolderOf } from "../../services/jobs/vaults/client.ts";
import { lostFolderText } from "../../services/folders/texts/lost_folder_text.ts";
import { addFlags } from "../../services/folders/sync/add_flags.ts";

interface Options extends ConnectOptions {
  force?: boolean;
  forget?: boolean;
}

export function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<folder>", "a synced folder")
    .addOption(
      new Option("--force", "for a thin folder: leave its large files only in the folder").conflicts(
        "forget",
      ),
    )
    .option("--forget", "for a thin folder that is gone for good: give up its large files")
    .option(...DRY_RUN)
    .details(`
The volume of a thin folder first gets its own copy of the large files. If they
do not fit, or the folder is missing, the command fails. With --force the volume
goes on reading them from the folder, as needed after a move. With --forget it
keeps their names, and fetches their contents from a peer or vault if it can.

Examples:
  lux9 folder rm ~/notes`)
    .action(remove);
}

async function remove(given: string, { force, forget, ...options }: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const folder = await folderOf(tree, given);
  const row = (await foldersOf(tree)).find((one) => one.folder === folder);
  if (options.dryRun) return await preview(tree, folder, row, removalWords({ force, forget }));
  // Without a row, the command works only for a thin folder that has left lux9.yaml.
  const isThin = row === undefined || row.thin === true;
  await removeFolder(TERMINAL, tree, folder, { isThin, force, forget });
  const lost = await lostFolderOf(tree, folder);
  if (lost) warn(visible(`${lostFolderText(lost)}. Until you do either, lux9 status --check fails`));
  else if (row?.backup) {
    warn("Its backup gets no more changes. If you add the folder again, it gets its exclusions back");
  }
  if (row && !forget && isGone(row)) {
    warn(
      visible(
        `If you moved it to NEW, continue with: lux9 folder add NEW ${shellWord(row.path)}${addFlags(row)}`,
      ),
    );
  }
}

async function preview(
  tree: Tree,
  folder: string,
  row: FolderRow | undefined,
  how: readonly string[],
): Promise<void> {
  const isThin = row
    ? row.thin
    : (await volumesOf(tree)).some(({ folderBytes }) => folderBytes !== undefined);
  if (!row && !isThin) refuse(`${folder} is not synced: see lux9 folder ls`);
  const steps: string[] = [];
  if (isThin) {
    await orderFolder(tree, ["check-rm", folder, ...how]);
    steps.push(
      how.length === 0
        ? `copy the large files of ${folder} into the volume`
        : `leave the volume without a copy of the large files of ${folder}`,
    );
  }
  if (row) {
    steps.push(
      `end the sync between ${folder} and ${row.path}. It is ${row.state}${
        row.reason ? `: ${row.reason}` : ""
      }`,
    );
  }
  would(steps);
}
