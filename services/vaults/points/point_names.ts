/** The names of restore points in a vault's tree. `vault restore --at` takes them too. */
import type { Point } from "../head/mod.ts";

export const LATEST = "latest";

const DATED_NAME = /^\+?[\d-]+T[\d.]+Z-([0-9a-f]{12})(?:-untrusted)?(?:-incomplete)?$/;

/** The present state of the volume. `points` are in the order in which they were stored. */
export function latestPoint(points: readonly Point[]): Point | undefined {
  return points.findLast(({ isForeign, snapshot }) => !isForeign && !snapshot);
}

/** As `2026-12-31T21.06.18.000Z-f182238f76b6`. It has no colon, which rsync and scp would take for the end of a host's name. */
export function datedName({ timeMs, id, isForeign, isIncomplete, isRemnant }: Point): string {
  const time = new Date(timeMs).toISOString().replaceAll(":", ".");
  return `${time}-${id}${isForeign ? "-untrusted" : ""}${isIncomplete || isRemnant ? "-incomplete" : ""}`;
}

/** The id in a `datedName`. */
export function idInName(name: string): string | undefined {
  return DATED_NAME.exec(name)?.[1];
}

/** Each point has its dated name. A trusted snapshot also has its own name, unless that is ambiguous. */
export function pointsByName(points: readonly Point[]): Map<string, Point> {
  const named = new Map(points.map((point) => [datedName(point), point]));
  const latest = latestPoint(points);
  if (latest) named.set(LATEST, latest);
  const snapshots = points.filter(({ isForeign, snapshot }) => !isForeign && snapshot);
  for (const [name, namesakes] of Map.groupBy(snapshots, ({ snapshot }) => snapshot!.name)) {
    if (namesakes.length === 1) named.getOrInsert(name, namesakes[0]);
  }
  return named;
}
