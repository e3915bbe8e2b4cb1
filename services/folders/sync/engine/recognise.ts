import { attempt, type Disk } from "../disk/disk.ts";
import { isTemporary } from "../disk/replacer.ts";
import { BLOCK_BYTES, childOf, parseTime } from "../entry.ts";
import type { Entry } from "../types.ts";
import type { Base, BaseIndex } from "../bases/base_index.ts";
import { recordedLocal } from "../bases/recorded.ts";
import { isFirstBlock } from "../block_hashes.ts";

/** A `copy` was restored from a backup, or moved from another disk. Files that it lacks may not have been deleted. */
export type Verdict = "same" | "copy" | "other";

/** FAT keeps even seconds. */
const TICK_SEC = 2;

/**
 * Decides whether a directory is the one that an index describes. No single sign does: exFAT renews birth times, all FAT
 * roots have one inode number, and sticks from one image share a serial number. `isSingle`: other names are no sign.
 */
export function recognise(disk: Disk, index: BaseIndex, isSingle = false): Verdict {
  const serial = disk.serial();
  const known = index.meta("serial");
  const isSameDisk = serial && known ? serial === known : undefined;
  const looksSame = index.meta("folder") === disk.identity;
  if (isSameDisk !== false && looksSame && disk.hasBirthTime && !disk.isLikeFat) return "same";

  const sample = index.sample();
  // An unreadable file is no sign of the same folder. The other verdicts delete nothing.
  const present = sample.flatMap((path) => {
    const found = attempt(() => disk.find(path));
    return found?.kind === "file" ? [{ path, found, base: index.get(path)! }] : [];
  });
  const equal = present.filter(({ path, found, base }) =>
    (found.size > 0 || found.mtime === base.folder.mtime) && hasContents(disk, path, found, base)
  );
  const isMost = (some: readonly unknown[]) => some.length * 2 > sample.length;
  const hasKnownFile = equal.length > 0 || sample.length === 0;
  const hasOnlyKnownNames = isSingle ||
    [...disk.list("")].every((name) => name === "lost+found" || isTemporary(name) || index.stamps(name));
  if (isSameDisk === false) return hasKnownFile && hasOnlyKnownNames ? "copy" : "other";

  const isSameType = index.meta("folder")!.split(" ")[0] === disk.identity.split(" ")[0];
  const isAtSamePlace = disk.isLikeFat
    // An index of an earlier release has no serial number.
    ? isSameType && (isSameDisk || (isMost(equal) || known === undefined && equal.length > 0) &&
        !present.some(({ found, base }) => secondsAfter(found, base) < -TICK_SEC))
    // A new container has the inode numbers of its image, and only the time of birth tells it from the last one.
    : looksSame ||
      !disk.isOverlay && index.meta("inode") === String(disk.inode) &&
        present.some(({ found, base }) => found.id === base.folder.id);
  if (isAtSamePlace && (hasKnownFile || isMost(present))) return "same";
  return isMost(equal) || hasKnownFile && hasOnlyKnownNames || sample.length === 0 ? "copy" : "other";
}

/** Notes the signs of the directory that the index describes from now on. */
export function noteSigns(disk: Disk, index: BaseIndex): void {
  disk.settleIdentity();
  index.setMeta("folder", disk.identity);
  index.setMeta("inode", String(disk.inode));
  index.setMeta("serial", disk.serial() ?? "");
  index.setMeta("root", disk.root);
}

/**
 * Fits the index to a copy of its folder. Unchanged files keep their bases, so the tree's edits and deletions reach them.
 * Newer files count as edits only if the copy has kept its times and has no older file. All other bases are forgotten.
 * Returns the names that the copy lacks.
 */
export async function fitToCopy(
  disk: Disk,
  index: BaseIndex,
  yieldIfDue: () => Promise<void> | undefined,
): Promise<string[]> {
  const newer: string[] = [];
  const lacking: string[] = [];
  let isCurrent = true;
  const dirs = [""];
  for (let dir = dirs.pop(); dir !== undefined; dir = dirs.pop()) {
    for (const [name] of index.children(dir)) {
      await yieldIfDue();
      const path = childOf(dir, name);
      const found = attempt(() => disk.find(path));
      const base = index.get(path)!;
      // Also for an unreadable file: without a base, both versions are kept.
      if (found?.kind !== base.kind) {
        if (attempt(() => disk.find(path) === undefined)) lacking.push(path);
        index.forget(path);
        continue;
      }
      const after = secondsAfter(found, base);
      if (found.kind === "directory") dirs.push(path);
      else if (hasContents(disk, path, found, base)) {
        isCurrent &&= found.kind !== "file" || Math.abs(after) <= TICK_SEC;
      } else {
        newer.push(path);
        isCurrent &&= after > 0;
      }
      // Attributes that the copy has lost are no change.
      using file = found.kind === "symlink" ? undefined : attempt(() => disk.open(path));
      const seen = { entry: found, xattrs: [], ...file?.syncedAttributes() };
      index.set(path, { ...base, folder: recordedLocal(seen, true) });
    }
  }
  if (!isCurrent) newer.forEach((path) => index.forget(path));
  return lacking;
}

/** A large file is judged by its size, its time and its first block. */
function hasContents(disk: Disk, path: string, found: Entry, base: Base): boolean {
  if (
    found.size !== base.size || found.size > BLOCK_BYTES && Math.abs(secondsAfter(found, base)) > TICK_SEC
  ) return false;
  const head = attempt(() => found.kind === "symlink" ? disk.readlink(path) : disk.head(path, BLOCK_BYTES));
  return head !== undefined && isFirstBlock(base.hashes, head);
}

function secondsAfter(found: Entry, base: Base): number {
  const now = parseTime(found.mtime);
  const before = parseTime(base.folder.mtime);
  return now.sec - before.sec + (now.nsec - before.nsec) / 1e9;
}
