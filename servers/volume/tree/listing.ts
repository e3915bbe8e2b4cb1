import { type Entry, NineError } from "../../../9p/mod.ts";
import type { IndexReader } from "../../../state/store/mod.ts";
import { attrOf, qidOf } from "./inode.ts";
import type { Dentry } from "./dentry.ts";
import type { VolumeTree } from "./tree.ts";

type Row = ReturnType<IndexReader["list" | "listHeads"]>[number];

/**
 * The start of a listing of a directory that was wholly in memory: its dentries, oldest first, and their entry
 * numbers then.
 */
interface CachedListing {
  readonly dir: Dentry;
  readonly places: readonly Dentry[];
  readonly eids: readonly number[];
}

/** Kept for the most recently begun listing, until it ends. */
const lastListing = new WeakMap<VolumeTree, CachedListing>();

/**
 * Lists the names after entry number `cookie`, oldest first. A name keeps its number, so a listing resumes
 * correctly whatever is added or removed meanwhile (rule R29).
 */
export function list(tree: VolumeTree, dir: Dentry, cookie: number, max: number, withAttr: boolean): Entry[] {
  if (!dir.inode.isDirectory) throw new NineError("ENOTDIR", `${dir.path} is not a directory`);
  if (dir.removed) return [];
  const { isAhead } = tree.store;
  if (cookie === 0 || isAhead) lastListing.delete(tree);
  if (cookie === 0 && !isAhead && dir.isComplete) lastListing.set(tree, cacheListing(dir));
  const known = lastListing.get(tree);
  if (known?.dir === dir) {
    const entries = fromMemory(known, cookie, max, withAttr);
    if (entries.length > 0) return entries;
    lastListing.delete(tree);
  }
  return fromIndex(tree, dir, cookie, max, withAttr);
}

function cacheListing(dir: Dentry): CachedListing {
  const dentries = [...dir.children?.values() ?? []].sort((a, b) => a.eid - b.eid);
  return { dir, places: dentries, eids: dentries.map(({ eid }) => eid) };
}

/** Stops before the first name that has changed or was evicted from memory. */
function fromMemory(
  { dir, places, eids }: CachedListing,
  cookie: number,
  max: number,
  withAttr: boolean,
): Entry[] {
  const entries: Entry[] = [];
  for (let at = firstAbove(eids, cookie); at < places.length && entries.length < max; at++) {
    const dentry = places[at];
    if (!dentry.inTable || dentry.parent !== dir || dentry.eid !== eids[at]) break;
    entries.push(placeEntry(dentry, withAttr));
  }
  return entries;
}

function firstAbove(sorted: readonly number[], value: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle] <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Merges the index's names that still exist with those that it does not have yet. */
function fromIndex(tree: VolumeTree, dir: Dentry, cookie: number, max: number, withAttr: boolean): Entry[] {
  for (let after = cookie;;) {
    const rows = tree.store.index[withAttr ? "list" : "listHeads"](dir.inode.ino, after, max);
    const isEnd = rows.length < max;
    const last = isEnd ? Infinity : rows[rows.length - 1].eid;
    const entries = rows.map((row) => entryOf(tree, dir, row, withAttr)).filter((entry) =>
      entry !== undefined
    );
    const stored = entries.length;
    for (const dentry of dir.inode.fresh) {
      if (dentry.eid > after && dentry.eid <= last) entries.push(placeEntry(dentry, withAttr));
    }
    if (stored > 0 && stored < entries.length) entries.sort((a, b) => Number(a.cookie) - Number(b.cookie));
    if (entries.length > 0 || isEnd) return entries.slice(0, max);
    after = last;
  }
}

/**
 * The current entry for a row of the index. Undefined if the name was removed, or now leads to another file.
 */
function entryOf(tree: VolumeTree, dir: Dentry, row: Row, withAttr: boolean): Entry | undefined {
  const known = dir.children?.get(row.name);
  if (known !== undefined) return known.eid === row.eid ? placeEntry(known, withAttr) : undefined;
  if (dir.inode.gone.has(row.name)) return undefined;
  // The file may have been changed through another hard link.
  const node = tree.places.inode(row.ino) ?? row.node;
  const attr = withAttr && "uid" in node ? attrOf(node) : undefined;
  return { name: row.name, cookie: row.eid, qid: qidOf(node), mode: node.mode, attr };
}

function placeEntry({ name, eid, inode }: Dentry, withAttr: boolean): Entry {
  const attr = withAttr ? attrOf(inode) : undefined;
  return { name, cookie: eid, qid: inode.qid(), mode: inode.mode, attr };
}
