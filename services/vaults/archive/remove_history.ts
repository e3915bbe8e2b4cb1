/** Removes points and purged versions from an archive. */
import { type NotedPurge, purgeMarkOf, purgePathHash } from "../../../state/store/noted_purges.ts";
import { sameBytes } from "../../../state/store/mod.ts";
import type { Point } from "../head/mod.ts";
import { isFolder, startOf, tally } from "./entry.ts";
import type { Change } from "./parts.ts";
import { isPinned } from "./retention.ts";
import type { ArchiveTable } from "./table.ts";

/** Deletes these points, and the versions that the purges cover. The last point must stay. */
export function removeHistory(
  table: ArchiveTable,
  removed: ReadonlySet<number>,
  purges: readonly NotedPurge[],
): void {
  const points = table.points();
  const kept = points.filter(({ number }) => !removed.has(number));
  const isPurged = purgeTest(points, purges);
  const pinned = kept.flatMap((point, index) => isPinned(point) ? [index] : []);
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
    for (const [index, entry] of byIndex) {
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
    if (files === point.files && bytes === point.bytes) continue;
    table.putPoint({ ...point, files, bytes, ...purges.length > 0 && { isPurged: true } });
  }
  table.beginPoint();
  table.rewriteAll();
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

/** The index of the first point with this number or a higher one. */
function firstFrom(points: readonly Point[], number: number): number {
  let low = 0;
  for (let high = points.length; low < high;) {
    const middle = low + high >>> 1;
    if (points[middle].number < number) low = middle + 1;
    else high = middle;
  }
  return low;
}

function* byPath(changes: Iterable<Change>): Generator<Change[]> {
  let group: Change[] = [];
  for (const change of changes) {
    if (group.length > 0 && group[0].path !== change.path) {
      yield group;
      group = [];
    }
    group.push(change);
  }
  if (group.length > 0) yield group;
}
