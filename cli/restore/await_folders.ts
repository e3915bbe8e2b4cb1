import type { Tree } from "../../9p/mod.ts";
import { folderGap } from "../../lib/stages/mod.ts";
import { isWithin, joinPath, unless } from "../../os/mod.ts";
import type { LinkStatus, Review } from "../../services/links/mod.ts";
import { Exit } from "../exit.ts";
import { type FolderRow, foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { shellWord, visible } from "../output.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";

/**
 * Waits until the synced folders at, above and below a path agree with the volume. Otherwise it exits with `outcome` and the
 * cause. Before a restore, this brings unsynced edits into history. After a restore, `removals` is the number of names that it has removed.
 */
export async function awaitFolders(tree: Tree, path: string, outcome: string, removals = 0): Promise<void> {
  const rows = async () =>
    (await unless(["EACCES"], foldersOf(tree)) ?? []).filter((row) => overlap(row.path, path));
  let failure: unknown;
  for (const { folder, state } of await rows()) {
    if (state !== "paused") await orderFolder(tree, ["scan", folder]).catch((thrown) => failure = thrown);
  }
  for (const row of await rows()) {
    const obstacle = obstacleOf(row, path, removals);
    if (obstacle !== undefined) throw new Exit("failed", visible(`${outcome}: ${row.folder} ${obstacle}`));
  }
  if (failure) throw failure;
}

/** The same wait for links. Returns the linked files whose changes need an approval. */
export async function scanLinks(tree: Tree, path: string): Promise<string[]> {
  const links: LinkStatus[] = JSON.parse(
    await unless(["ENOENT", "EACCES"], tree.readText("/links.json")) ?? "[]",
  );
  const waiting: string[] = [];
  for (const { file } of links.filter(({ source }) => overlap(source, path))) {
    const { changes }: Review = JSON.parse(await ask(tree, ["review", file], "/links.ctl"));
    if (changes.length > 0) waiting.push(withUserFolder(file));
  }
  return waiting;
}

function obstacleOf(row: FolderRow, path: string, removals: number): string | undefined {
  const folder = shellWord(row.folder);
  const state = folderGap(row)?.state ?? "behind";
  // `revert` would undo the restore here.
  if (state === "held" && row.deletions.tree === 0 && row.deletions.folder <= removals) {
    return `holds back the deletion of the files that the restore removed. lux9 folder confirm ${folder} completes the restore`;
  }
  if (state === "held") {
    return `holds back a large deletion. lux9 folder revert ${folder} brings its files back`;
  }
  if (state === "paused") return `is paused. lux9 folder resume ${folder} continues`;
  if (row.direction === "send-only") {
    return "is send-only, and takes nothing from the volume. Use --to with a path outside it";
  }
  if (state !== "behind" && state !== "incomplete") {
    return `is ${state}: ${row.reason ?? "see lux9 folder ls"}`;
  }
  const noteOn = ({ first }: FolderRow["problems"]) =>
    first.find((note) => isWithin(path, joinPath(row.path, note.path)));
  if (noteOn(row.unsynced)) {
    return `is receive-only, and has a change of its own there. lux9 folder revert ${folder} undoes it`;
  }
  const problem = state === "incomplete"
    ? row.problems.first.find((note) => overlap(path, joinPath(row.path, note.path)))
    : undefined;
  return problem && `cannot sync ${problem.path}: ${problem.reason}`;
}

function overlap(a: string, b: string): boolean {
  return isWithin(a, b) || isWithin(b, a);
}
