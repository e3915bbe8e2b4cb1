import type { Point, RetentionDays } from "../head/mod.ts";
import { DAY_SEC, STEP_SEC_MAX } from "./clock.ts";

const HOUR_MS = 3_600_000;

/** Whether the point stays until its owner deletes it. */
export function isPinned({ isKept, snapshot }: Point): boolean {
  return isKept === true || (snapshot?.holders.length ?? 0) > 0;
}

/**
 * The numbers of the points that the retention no longer keeps. `points` are in the order of their numbers.
 *
 * A point's age counts from the moment at which the next one replaced it. Otherwise the last good state of a volume that was
 * unchanged for a year would expire with the first damage. As in restic, each node has its own last point of an hour and a day.
 */
export function expiredPoints(
  points: readonly Point[],
  retention: RetentionDays,
  ageSec: number,
): Set<number> {
  const expired = new Set<number>();
  const nextOfNode = new Map<string, Point>();
  let replacedSec: number | undefined;
  for (const point of points.toReversed()) {
    // It stays only while it has a protected version, whatever the retention is now.
    if (point.isRemnant) {
      expired.add(point.number);
      continue;
    }
    if (point.snapshot) {
      if (!isPinned(point)) expired.add(point.number);
      continue;
    }
    const node = `${point.isForeign === true} ${point.node}`;
    const next = nextOfNode.get(node);
    const isLastOf = (spanMs: number) =>
      next === undefined || Math.floor(next.timeMs / spanMs) !== Math.floor(point.timeMs / spanMs);
    const days = Math.max(
      retention.everything,
      isLastOf(HOUR_MS) ? retention.hourly : 0,
      isLastOf(24 * HOUR_MS) ? retention.daily : 0,
    );
    const isOver = replacedSec !== undefined &&
      (days === 0 || ageSec - replacedSec > days * DAY_SEC + STEP_SEC_MAX);
    if (isOver && !isPinned(point)) expired.add(point.number);
    nextOfNode.set(node, point);
    if (!point.isForeign) replacedSec = point.ageSec;
  }
  return expired;
}
