/**
 * A folder without bases cannot tell its new files from those that were deleted elsewhere while it was away. So at a first sync, a
 * file that equals a version which its path has had in the volume's history waits for the user. The hold has the file's stamp, so
 * it outlasts restarts and the expiry of that version, and an edit ends it.
 *
 *     Tree: deletes a.txt, and renames drafts to final
 *     Folder: is added with a.txt, drafts/b.txt and new.txt
 *     Both show: final/b.txt and new.txt. Only the folder has a.txt and drafts, which are held
 */
import { ContentBuilder, isSameId } from "../../../../state/chunks/mod.ts";
import { COMPANIONS, splitCompanion } from "../../../../state/store/sqlite_files.ts";
import type { BaseIndex } from "../bases/base_index.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import { BLOCK_BYTES, changedMeanwhile, childOf, split } from "../entry.ts";
import { holdsRules } from "../ignore/ignore_rules.ts";
import { type Backlog, Unconfirmed } from "../pending/backlog.ts";
import { Look } from "../pending/marks.ts";
import type { FormerVersion } from "../tree/former_versions.ts";
import type { Entry } from "../types.ts";
import { gitPathOf } from "./git/git.ts";
import { holdIgnored } from "./held_files.ts";
import { awaitsFirstFiles } from "./incoming_rules.ts";
import type { Pass } from "./pass.ts";
import type { Name } from "./seen.ts";

/** The key in the index that is set while new names are looked up in history. */
const SEARCH = "oldFileSearch";
const REASON = "The volume had it, and it was deleted or moved away there, so it is not sent";
const DEPTH_MAX = 512;

/** Names with their entries, a directory after all that is in it. */
type Found = [path: string, entry: Entry][];

/** Call when the folder may have files without bases that are older than the volume's state. */
export function beginOldFileSearch(index: BaseIndex): void {
  index.setMeta(SEARCH, "running");
}

/** Call after a pass. A file whose contents are on their way has no base yet, and may still be deleted in the volume. */
export function endOldFileSearch(disk: Disk, index: BaseIndex, backlog: Backlog): void {
  if (!index.meta(SEARCH) || awaitsFirstFiles(backlog)) return;
  // The deletion of a directory leaves such files behind.
  if (backlog.deletions("folder").size > 0) return;
  for (const { path } of backlog.retries()) {
    if (index.stamps(path) || index.holds.has(path)) continue;
    if (attempt(() => disk.find(path))) index.setHold(path, "maybe old");
  }
  index.setMeta(SEARCH, "");
  index.commit();
}

/** Call with the names of a batch that only the folder has, before `holdIfOld`. */
export async function searchOldFiles(pass: Pass, paths: readonly string[]): Promise<void> {
  if (paths.length > 0 && pass.options.index.meta(SEARCH)) await markSuspects(pass, paths);
}

async function markSuspects({ options: { index, tree } }: Pass, paths: readonly string[]): Promise<void> {
  for (const path of await tree.formerPaths(paths.filter((path) => !index.holds.has(path)))) {
    index.setHold(path, "maybe old");
  }
}

/** Throws if a name that only the folder has must wait for the user. Returns true if it has removed the name at the user's order. */
export async function holdIfOld(pass: Pass, { path, folder, tree, base }: Name): Promise<boolean> {
  const { index, backlog, direction } = pass.options;
  if (!folder || base || index.holds.size === 0) return false;
  // A change inside a held directory does not make the backlog review it.
  backlog.withdraw(path, "send deleted");
  // An object changes nothing by itself, and a new commit may need it.
  if (tree?.kind === folder.kind || gitPathOf(pass, path)?.rest.startsWith("objects/")) return false;
  const found = await oldFilesAt(pass, path, folder, 0);
  if (found === undefined || direction === "receive-only") return false;
  if (!backlog.discarding.has(path)) throw new Unconfirmed("send deleted", REASON);
  await discard(pass, found);
  // The tree has something of another kind, which has waited for the name.
  if (tree) pass.options.mark(path, Look.ALL);
  return true;
}

/** Lets the held names at and below these paths be sent. */
export function releaseOldFiles(index: BaseIndex, paths: ReadonlySet<string>): void {
  for (const path of [...index.holds.keys()].filter((path) => isSuspect(index, path))) {
    let above = path;
    while (above !== "" && !paths.has(above)) above = split(above)[0];
    if (above !== "") index.setHold(path, "wanted");
  }
}

function isSuspect(index: BaseIndex, path: string): boolean {
  const hold = index.holds.get(path);
  return hold === "maybe old" || hold?.startsWith("old ") === true;
}

/** Defined if the name is old, with all that belongs to it. */
async function oldFilesAt(pass: Pass, path: string, entry: Entry, depth: number): Promise<Found | undefined> {
  if (entry.kind === "directory") return await oldDirectory(pass, path, entry, depth);
  const { disk, index } = pass.options;
  // A database and its journals are sent together, so new data in one of them releases all.
  const { database, suffix } = splitCompanion(path);
  if (!isSuspect(index, path) && !isSuspect(index, database)) return undefined;
  const isInUnit = suffix === "" || disk.stat(database)?.kind === "file";
  for (const one of isInUnit ? [database, ...COMPANIONS.map((ending) => database + ending)] : [path]) {
    // The name of a journal may be too long to exist.
    const found = one === path ? entry : attempt(() => disk.stat(one));
    const hasNoData = isInUnit && one !== database && (one.endsWith("-shm") || found?.size === 0);
    if (found && !hasNoData && !await isOld(pass, one, found)) return undefined;
  }
  return [[path, entry]];
}

/** A directory with anything new in it is sent, and its old files are held one by one. */
async function oldDirectory(
  pass: Pass,
  path: string,
  entry: Entry,
  depth: number,
): Promise<Found | undefined> {
  const { disk, index, watch } = pass.options;
  if (!isSuspect(index, path) || depth > DEPTH_MAX) return undefined;
  watch(path);
  let isWhole = true;
  const paths = Array.from(disk.list(path, () => isWhole = false), (name) => childOf(path, name));
  if (index.holds.get(path) === "maybe old") await markSuspects(pass, paths);
  const all: Found = [];
  for (const child of paths) {
    await pass.yieldIfDue();
    const found = disk.stat(child);
    const old = found && await oldFilesAt(pass, child, found, depth + 1);
    if (old) old.forEach((one) => all.push(one));
    else if (found) isWhole = false;
  }
  if (isWhole && await isOld(pass, path, entry)) return [...all, [path, entry]];
  index.setHold(path, undefined);
  // A part of a repository is of no use, and discarding the rest would destroy it.
  if (gitPathOf(pass, childOf(path, "HEAD"))?.dir === path) releaseOldFiles(index, new Set([path]));
  return undefined;
}

async function isOld(pass: Pass, path: string, entry: Entry): Promise<boolean> {
  const { index, tree } = pass.options;
  const { kind, size, stamp } = entry;
  const hold = `old ${kind === "directory" ? kind : stamp}` as const;
  if (index.holds.get(path) === hold) return true;
  if (!isSuspect(index, path)) return false;
  const isEqual = await equalsAny(pass, path, entry, await tree.formerVersions(path, { kind, size }));
  index.setHold(path, isEqual ? hold : undefined);
  return isEqual;
}

async function equalsAny(
  pass: Pass,
  path: string,
  entry: Entry,
  versions: FormerVersion[],
): Promise<boolean> {
  const { disk, keys: { gear, idOf } } = pass.options;
  if (versions.length === 0) return false;
  if (entry.kind === "symlink") return versions.some(({ target }) => target === disk.readlink(path));
  if (entry.kind !== "file") return entry.kind === "directory";
  using file = disk.open(path);
  function hasTail({ body, tail }: FormerVersion): boolean {
    let at = body.size;
    for (const { length, id } of tail) {
      if (!id || !isSameId(idOf(file.readAt(at, new Uint8Array(length))), id)) return false;
      at += length;
    }
    return true;
  }
  for (const [size, some] of Map.groupBy(versions.filter(hasTail), ({ body }) => body.size)) {
    const builder = new ContentBuilder({ gear, put: idOf });
    for (let block = 0; block * BLOCK_BYTES < size; block++) {
      builder.write(file.readBlock(block, size, pass.scratch(Math.min(size, BLOCK_BYTES))));
      await pass.yieldIfDue(BLOCK_BYTES);
    }
    const { id, depth } = builder.finish();
    if (file.stat().stamp !== entry.stamp) throw changedMeanwhile(path);
    if (some.some(({ body }) => body.depth === depth && body.id?.toHex() === id?.toHex())) return true;
  }
  return false;
}

/** A file that has changed since it was compared stays. */
async function discard(pass: Pass, found: Found): Promise<void> {
  const { disk, index, replacer, unwatch } = pass.options;
  const [top, { kind }] = found.at(-1)!;
  const [dir, name] = split(top);
  // Without their rules, the ignored files would be sent.
  if (kind === "file" && holdsRules(name)) await holdIgnored(pass, dir);
  for (const [path, entry] of found) {
    if (entry.kind === "directory") {
      unwatch(path);
      disk.remove(path, true);
    } else replacer.remove(disk, path, entry);
    index.setHold(path, undefined);
    await pass.yieldIfDue();
  }
  pass.touched.add(dir);
}
