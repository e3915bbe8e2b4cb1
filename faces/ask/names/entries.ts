import { Qt, type Tree } from "../../../9p/mod.ts";
import { isPartName } from "../../files/mod.ts";

/** A file or folder of the tree. */
export interface Entry {
  readonly path: string;
  readonly isFolder: boolean;
  /** It was removed, and history still has it. */
  readonly isGone?: boolean;
  /** Its state before the last change: the path below /snap, and a time or snapshot that names this state, if one does. */
  readonly earlier?: { readonly source: string; readonly moment?: string };
}

export const ENTRIES_MAX = 50_000;
const LISTING_MS_MAX = 3000;
const FOLDERS_AT_ONCE = 16;
/** The node's own folders, for an asker who may not read the mount table; and folders that hold nothing that people name. */
const NOT_ENTERED =
  /^\/(snap|x|n|sync|log|mesh|quota|translators|proc|srv|net|dev|cpu|agreed|borrows|policies|configuration)$|\/(\.git|node_modules)$/;

/** The names below some folders, nearest first, within bounds of number and time. Other `mounts` are not entered. */
export async function listEntries(
  tree: Tree,
  roots: readonly string[],
  mounts: readonly string[] = [],
): Promise<{ entries: Entry[]; isComplete: boolean }> {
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
        isPartName(name) || mounts.includes(path) || folder === "/" && (!isFolder || NOT_ENTERED.test(path))
      ) {
        continue;
      }
      entries.push({ path, isFolder });
      if (isFolder && !NOT_ENTERED.test(path)) folders.push(path);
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
