/** Removes points and purged versions from an archive. */
import { type NotedPurge, purgeMarkOf, purgePathHash } from "../../../state/store/noted_purges.ts";
import { sameBytes } from "../../../state/store/mod.ts";
import type { Point } from "../head/mod.ts";
import { isFolder, startOf, tally } from "./entry.ts";
import { byPath, firstFrom, type Remnants } from "./last_complete.ts";
import type { Change } from "./parts.ts";
import { isPinned } from "./retention.ts";
import type { ArchiveTable } from "./table.ts";

/**
 * Deletes the expired points, and the versions that the purges cover. The last point must stay. The `remnants` among the expired
 * points stay too, but lose all files except the protected ones.
 */
export function removeHistory(
  table: ArchiveTable,
  expired: ReadonlySet<number>,
  purges: readonly NotedPurge[],
  remnants: Remnants,
): void {
  const removed = expired.difference(remnants.points);
  const points = table.points();
  const kept = points.filter(({ number }) => !removed.has(number));
  const isPurged = purgeTest(points, purges);
  const pinned = kept.flatMap((point, index) => isPinned(point) ? [index] : []);
  const reduced = kept.flatMap(({ number }, index) => remnants.points.has(number) ? [index] : []);
  const inRemnants = withFoldersAbove(remnants.paths);
  const steps = kept.map(() => ({ files: 0, bytes: 0 }));
  const edits: [Change[], Change[]][] = [];
  for (const changes of byPath(table.changes())) {
    // The change of a removed point moves to the next kept one, unless that has a later change.
    const byIndex = new Map<number, Uint8Array | null>();
    for (const [i, change] of changes.entries()) {
      const first = firstFrom(kept, change.point);
      const isGone = isPurged(change, changes[i + 1]);
      byIndex.set(first, isGone ? null : change.entry);
      // As on the node, a purge leaves snapshots whole.
      for (const index of isGone ? pinned : []) {
        if (index >= first && kept[index].number < changes[i + 1].point) {
          byIndex.set(index, change.entry).set(index + 1, null);
        }
      }
    }
    const after: Change[] = [];
    for (const [index, entry] of inRemnants.has(changes[0].path) ? byIndex : absentAt(reduced, byIndex)) {
      const before = after.at(-1)?.entry ?? null;
      if (sameBytes(entry, before)) continue;
      tally(steps[index], before, -1);
      tally(steps[index], entry, 1);
      after.push({ path: changes[0].path, point: kept[index].number, entry });
    }
    const isSame = changes.length === after.length &&
      changes.every(({ point, entry }, i) => point === after[i]?.point && entry === after[i].entry);
    if (!isSame) edits.push([changes, after]);
  }
  for (const [before, after] of edits) table.replace(before, after);
  for (const number of removed) table.removePoint(number);
  let files = 0;
  let bytes = 0;
  for (const [i, point] of kept.entries()) {
    files += steps[i].files;
    bytes = Math.max(0, bytes + steps[i].bytes);
    if (remnants.points.has(point.number)) {
      const { snapshot: _snapshot, gaps: _gaps, ...rest } = point;
      table.putPoint({ ...rest, files, bytes, isRemnant: true, isPurged: true });
      continue;
    }
    if (files === point.files && bytes === point.bytes) continue;
    table.putPoint({ ...point, files, bytes, ...purges.length > 0 && { isPurged: true } });
  }
  table.beginPoint();
  table.rewriteAll();
}

/** The changes of a path by the indexes of their points, after the path has been taken out of the points with these indexes. */
function absentAt(
  indexes: readonly number[],
  changes: ReadonlyMap<number, Uint8Array | null>,
): ReadonlyMap<number, Uint8Array | null> {
  if (indexes.length === 0) return changes;
  const absent = new Set(indexes);
  const all = new Set([...changes.keys(), ...indexes, ...indexes.map((index) => index + 1)]);
  const result = new Map<number, Uint8Array | null>();
  let entry: Uint8Array | null = null;
  for (const index of [...all].sort((a, b) => a - b)) {
    if (changes.has(index)) entry = changes.get(index) ?? null;
    result.set(index, absent.has(index) ? null : entry);
  }
  return result;
}

function withFoldersAbove(paths: Iterable<string>): Set<string> {
  const all = new Set([""]);
  for (let path of paths) {
    for (; !all.has(path); path = path.slice(0, path.lastIndexOf("/"))) all.add(path);
  }
  return all;
}

/**
 * Returns a test of whether a purge covers the version from one change to the next. As on the node, a purge leaves current files
 * and folders. It may reach the vault weeks later, and must then also leave the versions that were current at its time.
 */
function purgeTest(
  points: readonly Point[],
  purges: readonly NotedPurge[],
): (change: Change, next: Change | undefined) => boolean {
  if (purges.length === 0) return () => false;
  const byPathHash = Map.groupBy(purges, ({ pathHash }) => pathHash);
  const erasedMs = new Map(purges.flatMap(({ contents, timeMs }) => contents.map((mark) => [mark, timeMs])));
  const timeOf = ({ point }: Change) => points[firstFrom(points, point)].timeMs;
  return (change, next) => {
    if (change.entry === null || next === undefined) return false;
    const start = startOf(change.entry);
    if (isFolder(start)) return false;
    // The contents find a file under its earlier names too.
    if (start.content && timeOf(change) <= (erasedMs.get(purgeMarkOf(start.content)) ?? -1)) return true;
    const names = change.path.split("/");
    return names.some((_, depth) =>
      byPathHash.get(purgePathHash(names.slice(1, depth + 1)))?.some(({ timeMs, hasCurrentFiles }) =>
        timeOf(change) <= timeMs && (!hasCurrentFiles || timeOf(next) <= timeMs)
      )
    );
  };
}
