import type { Tree } from "../../9p/mod.ts";
import { folderGap } from "../../lib/stages/mod.ts";
import { ignoreErrno, isWithin, joinPath } from "../../os/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import type { Settling, SyncedFolders, SyncStop } from "../../faces/client/history/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { type FolderRow, foldersOf, orderFolder } from "../jobs/folders/folder_files.ts";
import type { LinkStatus, Review } from "../links/mod.ts";
import { type Asker, ignoredText } from "./ignored_paths.ts";

/** The folders and links of a node, through the tree of its owner. Tokens reach this through `/history.d/query`. */
export function syncedFolders(tree: Tree, asker: Asker): SyncedFolders {
  return {
    settle: (path, settling) => settle(tree, path, settling, asker),
    ignored: async (paths) => await ignoredText(tree, await rowsOf(tree), paths, asker),
    scanLinks: (path) => scanLinks(tree, path),
  };
}

/** `paths` are the paths of one file. A lasting cause comes before a held deletion. */
export async function syncStop(tree: Tree, paths: readonly string[]): Promise<SyncStop | undefined> {
  const stops = (await rowsOf(tree)).filter((row) => paths.some((path) => isWithin(path, row.path))).map(
    stopOf,
  );
  return stops.find((stop) => stop && stop.cause !== "held") ?? stops.find(Boolean);
}

function stopOf({ folder, direction, state, deletions, isContinuing }: FolderRow): SyncStop | undefined {
  if (direction === "send-only") return { cause: "send-only", folder };
  if (state === "paused") return { cause: "paused", folder };
  if (state === "missing" || state === "failing" || isContinuing) return { cause: "stopped", folder };
  return deletions.folder > 0 ? { cause: "held", folder, held: deletions.folder } : undefined;
}

async function rowsOf(tree: Tree): Promise<FolderRow[]> {
  return await ignoreErrno(["EACCES"], foldersOf(tree)) ?? [];
}

async function settle(
  tree: Tree,
  path: string,
  settling: Settling,
  { isWebUi }: Asker,
): Promise<string | undefined> {
  const rows = async () => (await rowsOf(tree)).filter((row) => overlap(row.path, path));
  const failures = new Map<string, unknown>();
  for (const { folder, state } of await rows()) {
    if (state === "paused") continue;
    await orderFolder(tree, ["scan", folder]).catch((thrown) => failures.set(folder, thrown));
  }
  for (const row of await rows()) {
    if (settling.skipsMissing && row.state === "missing") continue;
    if (settling.skipsStopped && (row.state === "paused" || row.direction === "send-only")) continue;
    if (settling.onlyAdds && await awaitsDeletedFiles(tree, row)) continue;
    const obstacle = obstacleOf(row, path, settling, isWebUi ? WEB_ADVICE : commandAdvice(row));
    if (obstacle !== undefined) return `${row.folder} ${obstacle}`;
    if (failures.has(row.folder)) throw failures.get(row.folder);
  }
}

/** Whether the folder has stopped over a deletion in the volume, so that bringing the files back is the cure. */
async function awaitsDeletedFiles(tree: Tree, { state, deletions, path }: FolderRow): Promise<boolean> {
  if (state === "held") return deletions.tree === 0;
  return state === "missing" && !await ignoreErrno(["ENOENT"], tree.stat(path));
}

async function scanLinks(tree: Tree, path: string): Promise<string[]> {
  const links: LinkStatus[] = JSON.parse(
    await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/links.json")) ?? "[]",
  );
  const waiting: string[] = [];
  for (const { file } of links.filter(({ source }) => overlap(source, path))) {
    const { changes }: Review = JSON.parse(await ask(tree, ["review", file], "/links.ctl"));
    if (changes.length > 0) {
      waiting.push(
        `The linked file waits for your approval: lux9 link approve ${shellWord(withUserFolder(file))}`,
      );
    }
  }
  return waiting;
}

/** What the user does about an obstacle, in the web UI. `commandAdvice` has the same for a terminal. */
const WEB_ADVICE = {
  confirm: "Decide in Overview to delete them, which completes the restore",
  revert: "Decide in Overview whether the files that it still has come back",
  resume: "Resume it in Overview",
  copyOutside: "Put a copy elsewhere, outside that folder",
  copy: "put a copy elsewhere",
  status: "see Overview",
};

function commandAdvice(row: FolderRow): typeof WEB_ADVICE {
  const folder = shellWord(row.folder);
  return {
    confirm: `lux9 folder confirm ${folder} completes the restore`,
    revert: `lux9 folder revert ${folder} brings back the files that it holds`,
    resume: `lux9 folder resume ${folder} continues`,
    copyOutside: "Use --to with a path outside it",
    copy: "use --to for a copy",
    status: "see lux9 folder ls",
  };
}

function obstacleOf(
  row: FolderRow,
  path: string,
  { removals = 0, skipsLacking }: Settling,
  advice: typeof WEB_ADVICE,
): string | undefined {
  const folder = shellWord(row.folder);
  const state = folderGap(row)?.state ?? "behind";
  // `revert` would undo the restore here.
  if (state === "held" && row.deletions.tree === 0 && row.deletions.folder <= removals) {
    return `holds back the deletion of the files that the restore removed. ${advice.confirm}`;
  }
  if (state === "held") {
    return `holds back a large deletion. ${advice.revert}`;
  }
  if (state === "paused") return `is paused. ${advice.resume}`;
  if (row.direction === "send-only") {
    return `is send-only, and takes nothing from the volume. ${advice.copyOutside}`;
  }
  if (state !== "behind" && state !== "incomplete") {
    return `is ${state}: ${row.reason ?? advice.status}`;
  }
  const noteOn = ({ first }: FolderRow["problems"]) =>
    first.find((note) => isWithin(path, joinPath(row.path, note.path)));
  const unsynced = noteOn(row.unsynced);
  if (unsynced && row.direction === "receive-only") {
    return `is receive-only, and has a change of its own there. lux9 folder revert ${folder} undoes it`;
  }
  if (unsynced) {
    return `has not synced ${unsynced.path} (${unsynced.reason}). ` +
      `Close any program that uses it and restore again, or ${advice.copy}`;
  }
  const problem = state === "incomplete"
    ? row.problems.first.find((note) =>
      !(skipsLacking && note.lacksContents) && overlap(path, joinPath(row.path, note.path))
    )
    : undefined;
  return problem && `cannot sync ${problem.path}: ${problem.reason}`;
}

function overlap(a: string, b: string): boolean {
  return isWithin(a, b) || isWithin(b, a);
}
