/** A backup folder's care for its unfinished copies, which state/store/unfinished_copies.ts describes. */
import {
  isUnfinishedName,
  packNote,
  UNFINISHED_XATTR,
  unfinishedName,
  unpackNote,
  versionTag,
} from "../../../../../state/store/unfinished_copies.ts";
import { findInTree } from "../find_in_tree.ts";
import type { Pass } from "../pass.ts";
import { type Name, syncedEntry } from "../seen.ts";
import { childOf, parseTime, split } from "../../entry.ts";
import type { BusyCopy } from "./read_busy.ts";

/** Puts the copy beside the volume's file, in place of an earlier one. The file and its base stay as they are. */
export async function storeUnfinished(
  pass: Pass,
  { path, tree }: Name,
  { local, local: { entry, xattrs }, contents }: BusyCopy,
): Promise<void> {
  const { disk, backlog } = pass.options;
  if (!("part" in contents)) throw new Error("An unfinished copy is never a patch");
  const after = versionTag(tree && { size: tree.size, mtime: parseTime(tree.mtime) });
  const note = packNote({ name: split(path)[1], after });
  const hidden = hiddenPathOf(path);
  await pass.sendNow({
    op: "put",
    path: hidden,
    expected: (await findInTree(pass, hidden))?.stamp,
    source: { part: contents.part, size: entry.size },
    attributes: {
      mode: disk.modeToSend(syncedEntry(local)),
      mtime: entry.mtime,
      xattrs: [...xattrs, [UNFINISHED_XATTR, note]],
    },
  });
  backlog.busy.unfinished.add(path);
  await pass.options.tree.sync();
}

/** Learns of the copies among the names of a directory in the tree, as after a start or a rename. */
export async function findUnfinished(pass: Pass, dir: string, names: Iterable<string>): Promise<void> {
  const { tree, backlog, exclusions } = pass.options;
  if (!exclusions.isOfBackup) return;
  for (const name of names) {
    if (!isUnfinishedName(name)) continue;
    const [loaded] = await tree.load(dir, [name], { fetches: false });
    const value = "xattrs" in loaded ? new Map(loaded.xattrs).get(UNFINISHED_XATTR) : undefined;
    const note = unpackNote(name, value);
    if (note) backlog.busy.unfinished.add(childOf(dir, note.name));
  }
}

/**
 * Call at the end of a pass. Removes the copies of the files that no longer wait: their complete versions are stored, or they
 * are gone or ignored. Once other machines get the volume, it removes all.
 */
export async function dropOutdatedCopies(pass: Pass): Promise<void> {
  const { tree, backlog } = pass.options;
  const { unfinished } = backlog.busy;
  if (unfinished.size === 0) return;
  // The complete version comes first, so that no restore point has neither.
  await pass.drainSends();
  const { isBackedUp, isExclusive } = await tree.coverage();
  const reachesOthers = isBackedUp && !isExclusive;
  for (const path of [...unfinished]) {
    if (reachesOthers || !isWaiting(pass, path)) await dropCopy(pass, path);
  }
}

/** A copy that cannot be removed stays listed, so that a later pass tries again. */
export async function dropCopy(pass: Pass, path: string): Promise<void> {
  const { tree, backlog } = pass.options;
  const hidden = hiddenPathOf(path);
  const entry = await findInTree(pass, hidden);
  const [failure] = entry ? await tree.apply([{ op: "remove", path: hidden, expected: entry.stamp }]) : [];
  if (!failure) backlog.busy.unfinished.delete(path);
}

/** Whether the file, or a directory above it, is going to be looked at again. */
function isWaiting({ options: { backlog } }: Pass, path: string): boolean {
  for (let above = path; above !== ""; above = split(above)[0]) {
    if (backlog.isRetried(above)) return true;
  }
  return false;
}

function hiddenPathOf(path: string): string {
  const [dir, name] = split(path);
  return childOf(dir, unfinishedName(name));
}
