/** Finds out what recording a folder would take from the backup's latest state. It changes neither side. */
import { ignoreErrno } from "../../../../os/mod.ts";
import { type Base, type BaseIndex, UNREAD } from "../bases/base_index.ts";
import { isFirstBlock } from "../block_hashes.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import type { LocalFile } from "../disk/local_file.ts";
import { BLOCK_BYTES, blockCount, childOf, parseTime, split } from "../entry.ts";
import type { Exclusions } from "../ignore/exclusions.ts";
import type { IgnoreRules } from "../ignore/ignore_rules.ts";
import { rulesIn } from "../ignore/rule_files.ts";
import { isLockFile } from "../pending/deletion_guard.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type { Entry } from "../types.ts";
import type { ContinuationFacts } from "./continuation_rules.ts";

/** The parts of the engine's pass that are needed here. */
export interface Comparing {
  readonly options: {
    readonly disk: Disk;
    readonly tree: TreeCalls;
    readonly index: BaseIndex;
    readonly exclusions: Exclusions;
    readonly excluded: readonly string[];
  };
  yieldIfDue(): Promise<void> | undefined;
  /** The hashes of the leading blocks in which the folder's file equals the tree's. */
  equalBlocks(path: string, entry: Entry, file: LocalFile): Promise<string[]>;
}

export interface Comparison {
  readonly facts: ContinuationFacts;
  /** The backup's files that the folder lacks, without those that were only moved. */
  readonly lacking: readonly string[];
  /** The backup's files for which the folder has other contents. */
  readonly differing: readonly string[];
  /** The equal files, and the directories, for which the folder gives less access than the backup. */
  readonly stricter: readonly string[];
}

/** A name that the backup, the folder, or both have. */
interface Pair {
  readonly path: string;
  readonly base: Base | undefined;
  readonly found: Entry | undefined;
}

/**
 * Compares the folder with the bases, which stand for the backup. Unless it `readsAll`, a file with the backup's size and time
 * counts as equal, since the pass that follows reads every file anyway.
 */
export async function compareWithBackup(pass: Comparing, { readsAll = false } = {}): Promise<Comparison> {
  const absent: { path: string; key: string }[] = [];
  const added = new Map<string, number>();
  const differing: string[] = [];
  const stricter: string[] = [];
  const newest = { backup: -Infinity, folder: -Infinity };
  let backedUp = 0;
  let older = 0;
  for (const { path, base, found } of pairsOf(pass)) {
    await pass.yieldIfDue();
    const isStricter = base && found && (base.tree.mode & ~found.mode) !== 0;
    if (found?.kind === "directory") {
      if (isStricter) stricter.push(path);
      continue;
    }
    if (found) newest.folder = later(newest.folder, found.mtime);
    if (!base) {
      const key = moveKey(found!.size, found!.mtime);
      added.set(key, (added.get(key) ?? 0) + 1);
      continue;
    }
    backedUp++;
    newest.backup = later(newest.backup, base.tree.mtime);
    if (!found) absent.push({ path, key: moveKey(base.size, base.tree.mtime) });
    else if (await differs(pass, path, found, base, readsAll)) {
      differing.push(path);
      if (secondsOf(found.mtime) < secondsOf(base.tree.mtime)) older++;
    } else if (isStricter) stricter.push(path);
  }
  const lacking: string[] = [];
  for (const { path, key } of absent) {
    const candidates = added.get(key) ?? 0;
    if (candidates > 0) added.set(key, candidates - 1);
    else lacking.push(path);
  }
  const facts = { backedUp, lacking: lacking.length, older, hasNewerFile: newest.folder > newest.backup };
  return { facts, lacking, differing, stricter };
}

/** The files and symlinks of either side, and the directories of both. It leaves out locks, and all that a pass would leave alone. */
function* pairsOf({ options: { disk, index, exclusions, excluded } }: Comparing): Generator<Pair> {
  const waiting: { dir: string; isOnDisk: boolean; above?: IgnoreRules }[] = [{ dir: "", isOnDisk: true }];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const { dir, isOnDisk, above } = next;
    // The files of an unreadable directory never count as deleted.
    const names = isOnDisk ? attempt(() => disk.list(dir)) : new Set<string>();
    if (names === undefined || isOnDisk && exclusions.isCache(disk, dir)) continue;
    const rules = attempt(() => rulesIn(disk, dir, names, above, exclusions)) ?? above;
    for (const name of names.union(new Set(index.children(dir).map(([name]) => name)))) {
      const path = childOf(dir, name);
      const found = names.has(name) ? attempt(() => disk.stat(path)) : undefined;
      if (names.has(name) && (!found || found.kind === "mount" || found.kind === "special")) continue;
      const base = index.get(path);
      const either = found ?? base;
      if (!either || excluded.includes(path)) continue;
      const isDirectory = either.kind === "directory";
      if ([rules, exclusions.patterns].some((some) => some?.ignores(path, isDirectory))) continue;
      if (isDirectory || base?.kind === "directory") {
        waiting.push({ dir: path, isOnDisk: found?.kind === "directory", above: rules });
      }
      const pair = found?.kind === base?.kind
        ? { path, base, found }
        : { path, base: unlessDirectory(base), found: unlessDirectory(found) };
      if ((pair.base || pair.found) && !isLockFile(name, either.size)) yield pair;
    }
  }
}

function unlessDirectory<T extends Base | Entry>(one: T | undefined): T | undefined {
  return one?.kind === "directory" ? undefined : one;
}

/** A file that cannot be read does not differ, because it replaces nothing. */
async function differs(
  pass: Comparing,
  path: string,
  found: Entry,
  base: Base,
  readsAll: boolean,
): Promise<boolean> {
  const { disk, tree } = pass.options;
  if (found.kind !== base.kind || found.size !== base.size) return true;
  if (found.mtime === base.tree.mtime && !readsAll) return false;
  if (found.size <= BLOCK_BYTES && base.hashes !== UNREAD) {
    const bytes = attempt(() =>
      found.kind === "symlink" ? disk.readlink(path) : disk.head(path, BLOCK_BYTES)
    );
    return bytes !== undefined && !isFirstBlock(base.hashes, bytes);
  }
  using file = attempt(() => disk.open(path));
  if (!file) return false;
  const [dir, name] = split(path);
  const [entry] = await ignoreErrno(["ESTALE"], tree.stat(dir, [name])) ?? [];
  if (entry?.kind !== "file") return true;
  const equal = await ignoreErrno(["EIO", "ESTALE"], pass.equalBlocks(path, entry, file));
  return equal?.length !== blockCount(found.size);
}

/** A move keeps a file's size and modification time. */
function moveKey(size: number, mtime: string): string {
  return `${size} ${mtime}`;
}

/** A time in the future comes from a wrong clock, and says nothing about which side is newer. */
function later(seconds: number, mtime: string): number {
  const other = secondsOf(mtime);
  return other > Date.now() / 1000 + 1 ? seconds : Math.max(seconds, other);
}

function secondsOf(mtime: string): number {
  const { sec, nsec } = parseTime(mtime);
  return sec + nsec / 1e9;
}
