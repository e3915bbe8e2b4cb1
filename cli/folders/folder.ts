import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { ignoreErrno, LAUNCHER } from "../../os/mod.ts";
import { addSubcommands, type SubcommandRow } from "../base/command_line/subcommands.ts";
import { Exit } from "../base/exit.ts";
import {
  folderOf,
  type FolderRow,
  foldersOf,
  orderFolder,
} from "../../services/jobs/folders/folder_files.ts";
import {
  amountOf,
  checkComplete,
  noteLines,
  orderAndReport,
} from "../../services/jobs/folders/sync_folder.ts";
import { defineRemove } from "./remove_folder.ts";
import { print, printJson, printTable, shellWord, visible, warn } from "../base/output.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../base/connect.ts";
import type { Tree } from "../../9p/mod.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { runAttached } from "../base/command_line/attached.ts";
import { momentText } from "../base/text/field_text.ts";
import { plainCopyOption } from "./plain_copy_option.ts";
import { THIN_HELP, thinOption } from "./thin.ts";
import { massDeletionText } from "../../services/folders/texts/mass_deletion_text.ts";
import { setUpFolder } from "../../services/jobs/folders/set_up_folder.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";
import type { LinkStatus } from "../../services/links/mod.ts";

interface AddOptions extends ConnectOptions {
  receiveOnly?: boolean;
  sendOnly?: boolean;
  thin?: boolean;
  allowPlainCopy?: boolean;
  wait: boolean;
}

/** The commands that remove or replace, for their dry runs. */
const EFFECTS: Readonly<Record<string, string>> = {
  confirm: "carry out any held deletion or other change that waits for a confirmation",
  revert:
    "repair any damaged files, or delete any held old files, or else undo any held deletion and changes against the direction",
};

const GROWING =
  "It was still being written when it was last copied, so the copy may be incomplete. lux9 history lists its earlier versions";

const COMMANDS: readonly SubcommandRow[] = [
  ["add", "keep a folder in sync with a path of a volume", defineAdd],
  ["ls", "list the folders, and what is not in sync", defineList],
  ["rm", "stop syncing a folder; all files stay", defineRemove],
  [
    "retire",
    "accept that a removed folder is no longer backed up",
    onFolder(
      "retire",
      `When a folder with a backup is removed, lux9 status --check fails until you add it again or run this command.
No file is deleted, and the vault keeps the folder's last state.`,
      async (tree, folder) => {
        await orderFolder(tree, ["retire", folder]);
        print(
          visible(
            `The backup of ${folder} is retired. The volume and its vaults keep the files that they have`,
          ),
        );
      },
    ),
  ],
  [
    "pause",
    "stop syncing a folder for now",
    edit("pause", (folder) => `is paused. To continue: lux9 folder resume ${shellWord(folder)}`),
  ],
  ["resume", "continue syncing a paused folder", edit("resume", () => "is resumed")],
  [
    "scan",
    "look for changes now, and wait until they are synced",
    orderOf(
      "scan",
      `It first waits for the changes of connected nodes. The exit code is 1 if a name
could not be copied; ignored and skipped names are no failure. On FAT, exFAT and
sshfs it reads every file, since these keep no change times.`,
    ),
  ],
  [
    "confirm",
    "let a large deletion or another held change go ahead",
    orderOf(
      "confirm",
      `History keeps the deleted files. If another directory has taken the folder's
place, as after a new disk, this fills it from the volume, and deletes nothing.
It also replaces databases that may be in use, sends files that were ignored,
sends files in place of those whose contents the volume has lost, accepts
another node's ignore rules, and accepts damaged files as edits. It ends the
warnings about overwritten edits, and about a large deletion in a backup folder.
A folder that waits to continue a backup is recorded as it is. Old files, which
were deleted or moved away before the folder was added, come back on all nodes.
Each call confirms one kind of change: the one that lux9 folder ls names first.`,
    ),
  ],
  [
    "revert",
    "undo a large deletion, or changes against the direction",
    orderOf(
      "revert",
      `A receive-only folder gets the volume's files back, and a send-only folder
sends its own again. A folder that waits to continue a backup gets the backup's
files. Files that differ are kept as conflict files.
If the folder has damaged files, this repairs only those, from the volume, a
peer or a vault. If it holds old files, which were deleted or moved away before
the folder was added, this deletes only those from the folder.`,
    ),
  ],
];

export function define(command: Command): void {
  command.details(`
A synced folder stays an ordinary folder, and gains history, merging and the
mesh. A file .lux9ignore leaves out names, as .gitignore does.

Examples:
  lux9 folder add ~/notes
  lux9 folder ls
  lux9 folder pause ~/notes`);
  addSubcommands(command, COMMANDS);
}

function defineAdd(command: Command): void {
  withConnectOptions(command)
    .argument("<folder>", "a folder of this machine")
    .argument("[path]", "a directory in a volume (default: /data/NAME)")
    .addOption(new Option("--receive-only", "changes in the folder stay there").conflicts("sendOnly"))
    .option("--no-receive-only", "send them again")
    .option("--send-only", "nothing is written to the folder")
    .option("--no-send-only", "write to it again")
    .addOption(thinOption())
    .option("--no-thin", "make a thin folder ordinary again")
    .addOption(plainCopyOption())
    .option("--no-wait", "return before the folder is in sync")
    .details(`
Either side may be missing, or have files: each gets those of the other. Where
they differ, the folder's file becomes NAME.conflict-…. Files that the volume
has deleted or moved wait for lux9 folder confirm. For a folder that is synced
already, this changes only the settings that you name. A folder that you have
removed goes on where it was, with its PATH, direction and exclusions.
In a mesh and without a PATH, a terminal asks whether to share the folder with
all members. Otherwise it stays private, in a new volume if /data is shared.

${THIN_HELP}

Examples:
  lux9 folder add ~/notes /data/notes
  lux9 folder add ~/Photos --thin
  lux9 folder add /media/usb/photos /vol/photos --receive-only`)
    .action(add);
}

async function add(
  given: string,
  path: string | undefined,
  { receiveOnly, sendOnly, thin, wait, allowPlainCopy, ...options }: AddOptions,
): Promise<void> {
  if (path !== undefined && !path.startsWith("/")) {
    throw new Exit("usage", `${visible(path)} is not a path of the tree, such as /data/notes`);
  }
  await using tree = await connectToNode(options);
  const inMesh = await setUpFolder(TERMINAL, tree, given, {
    path,
    receiveOnly,
    sendOnly,
    thin,
    wait,
    allowPlainCopy,
  });
  if (inMesh) await addInMesh(inMesh.words, inMesh.direction, { thin, wait, allowPlainCopy, ...options });
}

async function addInMesh(
  words: string[],
  direction: string,
  { thin, wait, allowPlainCopy, ...options }: AddOptions,
): Promise<void> {
  if (!wait || direction === (words[0] === "share" ? "receive-only" : "send-only")) {
    throw new Exit(
      "usage",
      `Without PATH this runs lux9 ${words[0]}, which has no --${wait ? direction : "no-wait"}: give a PATH`,
    );
  }
  const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  if (direction !== "both") flags.push(`--${direction}`);
  if (thin) flags.push("--thin");
  if (allowPlainCopy) flags.push("--allow-plain-copy");
  if (await runAttached("/bin/sh", [LAUNCHER, ...words, ...flags]) !== 0) throw new Exit("failed", "");
}

function defineList(command: Command): void {
  withConnectOptions(command)
    .argument("[folder]", "only this one, with up to 100 names that are not in sync")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 folder ls\n  lux9 folder ls --json | jq -r '.[].state'")
    .action(list);
}

async function list(given: string | undefined, { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const only = given === undefined ? undefined : await folderOf(tree, given);
  const rows = (await foldersOf(tree)).filter(({ folder }) => only === undefined || folder === only);
  if (only !== undefined && rows.length === 0) {
    throw new Exit("failed", `${visible(only)} is not synced: see lux9 folder ls`);
  }
  if (json) return printJson(rows);
  if (rows.length === 0) return print("No folder is synced: lux9 folder add FOLDER PATH adds one");
  printTable(rows.map((row) => [
    visible(row.folder),
    visible(row.path),
    stateOf(row),
    row.state === "paused" ? "" : amountOf(row),
  ]));
  for (const row of rows) {
    const lines = detailsOf(row, only === undefined ? 5 : Infinity);
    if (row.massDeletion) lines.push(visible(massDeletionText(row)!));
    if (lines.length > 0) print(`\n${visible(row.folder)}:\n${lines.map((line) => `  ${line}`).join("\n")}`);
  }
}

function stateOf({ state, direction, thin, backup, scannedAt }: FolderRow): string {
  const words: string[] = [state === "synced" && scannedAt ? "synced as of the last scan" : state];
  if (direction !== "both") words.push(direction);
  if (thin) words.push("thin");
  if (backup) words.push(backup.twoWay ? "two-way backup" : "backup");
  return words.join(", ");
}

function detailsOf(
  {
    state,
    reason,
    notice,
    ignoreWarning,
    unconfirmed,
    problems,
    unsynced,
    growing = [],
    scanSeconds,
    scannedAt,
  }: FolderRow,
  max: number,
): string[] {
  // On the machine that writes such a file, its own note says so already.
  const marked = growing.filter((path) => !unsynced.first.some((note) => note.path === path));
  return [
    ...reason !== undefined && (state !== "incomplete" || unconfirmed) ? [visible(reason)] : [],
    ...notice === undefined ? [] : [visible(notice)],
    ...ignoreWarning === undefined ? [] : [visible(ignoreWarning)],
    ...noteLines(problems, max),
    ...noteLines(unsynced, max),
    ...noteLines({ count: marked.length, first: marked.map((path) => ({ path, reason: GROWING })) }, max),
    ...scanSeconds === undefined ? [] : [
      `Scanned every ${scanSeconds} s: it is on a network file system, or fs.inotify.max_user_watches is too low`,
    ],
    ...scannedAt === undefined ? [] : [`Its state is as of the last scan, ${momentText(scannedAt)}`],
  ];
}

function edit(verb: string, outcome: (folder: string) => string): (command: Command) => void {
  return onFolder(verb, "", async (tree, folder) => {
    await orderFolder(tree, [verb, folder]);
    print(visible(`${folder} ${outcome(folder)}`));
  });
}

function orderOf(verb: string, help: string): (command: Command) => void {
  return onFolder(
    verb,
    help,
    async (tree, folder) => {
      const row = await orderAndReport(TERMINAL, tree, verb, folder);
      checkComplete(row);
      if (!row) await warnOfUnsyncedLink(tree, folder);
    },
  );
}

/** A link has no row among the folders, and the files that a revert brings back still need approval. */
async function warnOfUnsyncedLink(tree: Tree, folder: string): Promise<void> {
  const links: LinkStatus[] = JSON.parse(
    await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/links.json")) ?? "[]",
  );
  for (const { file, reason } of links) {
    // Only the node knows which folder its ~ stands for.
    if (reason && folder.endsWith(file.replace(/^~/, ""))) warn(`${file}: ${reason}`);
  }
}

function onFolder(verb: string, help: string, act: (tree: Tree, folder: string) => Promise<unknown>) {
  return (command: Command): void => {
    if (verb in EFFECTS) command.option(...DRY_RUN);
    withConnectOptions(command)
      .argument("<folder>", "a synced folder")
      .details(`${help && `\n${help}\n`}\nExamples:\n  lux9 folder ${verb} ~/notes`)
      .action(async (given: string, options: ConnectOptions) => {
        await using tree = await connectToNode(options);
        const folder = await folderOf(tree, given);
        if (!options.dryRun) {
          await act(tree, folder);
          return;
        }
        const row = (await foldersOf(tree)).find((one) => one.folder === folder) ??
          refuse(`${folder} is not synced: see lux9 folder ls`);
        would([
          `${EFFECTS[verb]} between ${folder} and ${row.path}. It is ${row.state}${
            row.reason ? `: ${row.reason}` : ""
          }`,
        ]);
      });
  };
}
