import { Qt, type Tree } from "../../../9p/mod.ts";
import { isPartName, LIKELY_CONTROL_PATHS, unsearchedPaths } from "../../client/files/mod.ts";

/** A file or folder of the tree. */
export interface Entry {
  readonly path: string;
  readonly isFolder: boolean;
  /** It was removed, and history still has it. */
  readonly isGone?: boolean;
  /** A time at which the file had its previous version. */
  readonly earlier?: string;
}

export const ENTRIES_MAX = 50_000;
const LISTING_MS_MAX = 3000;
const FOLDERS_AT_ONCE = 16;
/** Folders that hold nothing that people name. */
const TOOL_FOLDERS = [".git", "node_modules"];

/** The names below some folders, nearest first, within bounds of number and time. Other `mounts` are not entered. */
export async function listEntries(
  tree: Tree,
  roots: readonly string[],
  mounts: readonly string[] = [],
): Promise<{ entries: Entry[]; isComplete: boolean }> {
  const skipped = roots.includes("/") ? await unsearchedPaths(tree, LIKELY_CONTROL_PATHS) : [];
  const signal = AbortSignal.timeout(LISTING_MS_MAX);
  const entries: Entry[] = roots.filter((path) => path !== "/").map((path) => ({ path, isFolder: true }));
  const folders = [...roots];
  const isSpent = () => signal.aborted || entries.length >= ENTRIES_MAX;
  async function list(folder: string): Promise<void> {
    for await (const { name, qid } of tree.list(folder, signal)) {
      if (isSpent()) return;
      const path = `${folder === "/" ? "" : folder}/${name}`;
      const isFolder = (qid.type & Qt.DIR) !== 0;
      if (
        isPartName(name) || mounts.includes(path) ||
        folder === "/" && (!isFolder || skipped.includes(path) || TOOL_FOLDERS.includes(name))
      ) {
        continue;
      }
      entries.push({ path, isFolder });
      if (isFolder && !TOOL_FOLDERS.includes(name)) folders.push(path);
    }
  }
  while (folders.length > 0 && !isSpent()) {
    // A folder that the asker may not read has no names.
    await Promise.allSettled(folders.splice(0, FOLDERS_AT_ONCE).map(list));
  }
  return { entries, isComplete: !isSpent() };
}

export function nameIn(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

export function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
