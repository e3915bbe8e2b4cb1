import type { Point } from "../head/mod.ts";
import type { ArchiveTable } from "./table.ts";

/** Adds the points of another archive that this one lacks, or has only in part. `marks` gives the fields to set on each. */
export function importPoints(
  into: ArchiveTable,
  from: ArchiveTable,
  marks: (point: Point) => Partial<Point>,
): number {
  const wanted = from.points().filter(({ id, isIncomplete }) => {
    const own = into.pointNamed(id);
    return own === undefined || own.isIncomplete && !isIncomplete;
  });
  let first = 0;
  for (const point of wanted) {
    // The first point replaces a tree that it may have nothing in common with. Each later one follows the one before it.
    const entries = new Map<string, Uint8Array | null>(
      first === 0 ? into.changes().map(({ path }) => [path, null]) : [],
    );
    for (const { path, entry } of from.changes(first, point.number)) entries.set(path, entry);
    for (const [path, entry] of entries) into.set(path, entry);
    const incomplete = into.pointNamed(point.id);
    into.addPoint({ ...point, ...marks(point) });
    if (incomplete) into.removePoint(incomplete.number);
    first = point.number + 1;
  }
  into.rewriteAll();
  return wanted.length;
}
