/** The objects of an archive. A change is `point[8] length[4] path length[4] entry`, little-endian. */
import { freeNow } from "../../../lib/free_now.ts";
import { z } from "zod";
import { isWithin, NineError } from "../../../os/mod.ts";
import { FixedPacker, FixedUnpacker } from "../../../state/operation/mod.ts";
import { type Archive, POINT, type Point } from "../head/mod.ts";
import type { Objects } from "../objects/mod.ts";

/** Small enough that the restore of one folder reads little else. */
const PART_BYTES = 1024 * 1024;
const SLAB_BYTES = 32 * 1024;
const POINTS_IN_PART = 2000;
/** A head has this many characters of a part's lowest and highest paths. */
const BOUND_LENGTH = 100;

/** From this point on the path has this entry, or with null does not exist. The root's path is empty, and others begin with `/`. */
export interface Change {
  readonly path: string;
  readonly point: number;
  readonly entry: Uint8Array | null;
}

/** The packed entries of a restore point by their paths: a Map, or a table on the disk. */
export interface Entries extends Iterable<[string, Uint8Array]> {
  readonly size: number;
  get(path: string): Uint8Array | undefined;
  has(path: string): boolean;
  set(path: string, entry: Uint8Array): void;
  delete(path: string): void;
  keys(): IteratorObject<string>;
  values(): IteratorObject<Uint8Array>;
}

export function packChange(into: FixedPacker, { point, path, entry }: Change): FixedPacker {
  return into.integer(point).text(path).bytes(entry);
}

/** The entries are views of the bytes. Throws EIO if these end within a change. */
export function* unpackChanges(bytes: Uint8Array): Generator<Change> {
  for (const from = new FixedUnpacker(bytes); from.left > 0;) {
    yield { point: from.integer(), path: from.text(), entry: from.bytes() };
  }
}

export function unpackPoints(bytes: Uint8Array): Point[] {
  try {
    return z.array(POINT).parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch {
    throw new NineError("EINVAL", "The vault has a list of restore points that this version cannot read");
  }
}

export async function writePoints(objects: Objects, points: readonly Point[]): Promise<Archive["points"]> {
  const parts: Archive["points"] = [];
  for (let at = 0; at < points.length; at += POINTS_IN_PART) {
    const json = JSON.stringify(points.slice(at, at + POINTS_IN_PART));
    parts.push(await objects.writeMetadata(new TextEncoder().encode(json)));
  }
  return parts;
}

export async function writeChanges(objects: Objects, changes: Iterable<Change>): Promise<Archive["changes"]> {
  const parts: Archive["changes"] = [];
  const packer = new FixedPacker();
  let bounds: { first: string; last: string } | undefined;
  const flush = async () => {
    if (bounds) parts.push({ ref: await objects.writeTable(packer.packed()), ...bounds });
    packer.begin();
    bounds = undefined;
  };
  for (const change of changes) {
    const start = change.path.slice(0, BOUND_LENGTH);
    bounds ??= { first: start, last: start };
    if (start < bounds.first) bounds.first = start;
    if (start > bounds.last) bounds.last = start;
    if (packChange(packer, change).packed().length >= PART_BYTES) await flush();
  }
  await flush();
  return parts;
}

/** The points in the order of their numbers. `isWhole` is false if the vault has lost some. */
export async function readPoints(
  objects: Objects,
  archive: Archive,
): Promise<{ points: Point[]; isWhole: boolean }> {
  const byNumber = new Map<number, Point>();
  let isWhole = true;
  for (const ref of archive.points) {
    const bytes = await objects.read(ref);
    isWhole &&= bytes !== undefined;
    for (const point of bytes ? unpackPoints(bytes) : []) byNumber.set(point.number, point);
  }
  for (const point of archive.recentPoints) byNumber.set(point.number, point);
  return { points: [...byNumber.values()].sort((a, b) => a.number - b.number), isWhole };
}

/** The changes of each of these paths, in the order of their points. Those in a lost object are left out. */
export async function readChanges(
  objects: Objects,
  archive: Archive,
  paths: ReadonlySet<string>,
): Promise<Map<string, Change[]>> {
  const changes = new Map<string, Change[]>();
  const add = (bytes: Uint8Array) => {
    for (const { path, point, entry } of unpackChanges(bytes)) {
      if (paths.has(path)) changes.getOrInsert(path, []).push({ path, point, entry: entry && entry.slice() });
    }
  };
  for (const { ref, first, last } of archive.changes) {
    if (!paths.values().some((path) => last >= path.slice(0, BOUND_LENGTH) && first <= path)) continue;
    add(await objects.read(ref) ?? new Uint8Array());
  }
  add(Uint8Array.fromBase64(archive.recentChanges));
  return changes;
}

/** The packed entries that a point has at and below these paths. It reads only the objects that can have any. */
export async function readTree(
  objects: Objects,
  archive: Archive,
  point: number,
  tops: readonly string[],
  /** These paths come without the entries below them. */
  singles: readonly string[] = [],
  entries: Entries = new Map(),
): Promise<{ entries: Entries; isWhole: boolean }> {
  // A buffer for each entry would take twice the memory.
  let slab = new Uint8Array();
  const copyOf = (entry: Uint8Array) => {
    if (entry.length > slab.length) slab = new Uint8Array(Math.max(entry.length, SLAB_BYTES));
    const copy = slab.subarray(0, entry.length);
    slab = slab.subarray(entry.length);
    copy.set(entry);
    return copy;
  };
  // The changes of one path are stored in the order of their points.
  const apply = (bytes: Uint8Array) => {
    for (const change of unpackChanges(bytes)) {
      if (change.point > point) continue;
      if (!tops.some((top) => isWithin(change.path, top)) && !singles.includes(change.path)) continue;
      if (change.entry) entries.set(change.path, copyOf(change.entry));
      else entries.delete(change.path);
    }
  };
  let isWhole = true;
  for (const { ref, first, last } of archive.changes) {
    // "0" is the character after "/".
    const mayHave = (from: string, to: string) => last >= from.slice(0, BOUND_LENGTH) && first <= to;
    if (!tops.some((top) => mayHave(top, `${top}0`)) && !singles.some((path) => mayHave(path, path))) {
      continue;
    }
    const bytes = await objects.read(ref);
    isWhole &&= bytes !== undefined;
    if (bytes === undefined) continue;
    apply(bytes);
    freeNow(bytes.buffer);
  }
  apply(Uint8Array.fromBase64(archive.recentChanges));
  return { entries, isWhole };
}
