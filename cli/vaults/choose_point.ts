import type { Point } from "../../services/vaults/head/mod.ts";
import { idInName, LATEST, latestPoint } from "../../services/vaults/points/point_names.ts";
import { Exit } from "../base/exit.ts";
import { timeOf } from "../history/moment.ts";
import { visible } from "../base/output.ts";
import { momentText } from "../base/text/field_text.ts";

/**
 * The point that `--at` names, and without it the present state. `points` are in the order in which they were stored.
 * An untrusted point is chosen only by its id, by the name of its directory, or by its exact time as the listing shows it.
 */
export function choosePoint(points: readonly Point[], at: string | undefined, now: Date): Point {
  const trusted = points.filter(({ isForeign }) => !isForeign);
  const snapshots = trusted.filter(({ snapshot }) => snapshot && snapshot.name === at);
  if (snapshots.length > 1) {
    const choices = snapshots.map((point) => `${point.id} (${point.node}, ${momentText(dateOf(point))})`)
      .join(", ");
    throw new Exit(
      "failed",
      visible(`The vault has several snapshots ${at}: name one by its id, of ${choices}`),
    );
  }
  const isLatest = at === undefined || at === LATEST && snapshots.length === 0;
  const idOfDirectory = at && idInName(at);
  const named = isLatest ? latestPoint(points) : points.findLast(({ id }) => id === at) ?? snapshots.at(0) ??
    points.findLast(({ id }) => id === idOfDirectory) ??
    trusted.findLast((point) => dateOf(point) === at) ?? points.findLast((point) => dateOf(point) === at);
  if (named) return named;
  if (isLatest || trusted.length === 0) {
    throw new Exit("failed", "The vault has no trusted restore point: see lux9 vault history");
  }
  const time = timeOf(at, now);
  if (time === undefined) {
    const untrusted = points.findLast(({ snapshot }) => snapshot?.name === at);
    if (untrusted) {
      throw new Exit(
        "failed",
        visible(
          `The snapshot ${at} is an untrusted restore point, as after a takeover or a revocation. ` +
            `To restore it anyway, use --at ${untrusted.id}`,
        ),
      );
    }
    throw new Exit(
      "failed",
      visible(
        `The vault has no restore point or snapshot ${
          JSON.stringify(at)
        }: name an id from lux9 vault history, or a time as "3 days ago" or 2026-11-25`,
      ),
    );
  }
  const byTime = statesByTime(trusted);
  const found = lastUntil(byTime, time);
  if (found) return found;
  throw new Exit(
    "failed",
    `The vault does not reach back to ${momentText(time.toISOString())}: its first restore point is of ${
      momentText(dateOf(byTime[0]))
    }`,
  );
}

/**
 * Finds an untrusted restore point that the user may have meant instead of `chosen`, so that the command can name it.
 * That is one which is closer to the time that they asked for, or else the last state of another node.
 */
export function passedOver(
  points: readonly Point[],
  chosen: Point,
  at: string | undefined,
  now: Date,
): Point | undefined {
  if (chosen.isForeign || at === chosen.id) return undefined;
  const time = at === undefined || at === chosen.snapshot?.name ? undefined : timeOf(at, now);
  const untrusted = points.filter(({ isForeign }) => isForeign);
  const ofThatTime = time && lastUntil(statesByTime(untrusted), time);
  return ofThatTime && ofThatTime.timeMs > chosen.timeMs
    ? ofThatTime
    : untrusted.findLast(({ isKept }) => isKept);
}

/** A remnant is no state that the volume ever had. */
function statesByTime(points: readonly Point[]): Point[] {
  return points.filter(({ isRemnant }) => !isRemnant).sort((a, b) => a.timeMs - b.timeMs);
}

/** A typed time has no fraction, and includes its whole second. */
function lastUntil(byTime: readonly Point[], time: Date): Point | undefined {
  const endMs = (Math.floor(time.getTime() / 1000) + 1) * 1000;
  return byTime.findLast(({ timeMs }) => timeMs < endMs);
}

function dateOf({ timeMs }: Point): string {
  return new Date(timeMs).toISOString();
}
