import type { Point } from "../../services/vaults/head/mod.ts";
import { idInName, LATEST, latestPoint } from "../../services/vaults/points/point_names.ts";
import { Exit } from "../exit.ts";
import { timeOf } from "../history/moment.ts";
import { visible } from "../output.ts";
import { momentText } from "../text/field_text.ts";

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
    throw new Exit(
      "failed",
      visible(
        `The vault has no restore point or snapshot ${
          JSON.stringify(at)
        }: name an id from lux9 vault history, or a time as "3 days ago" or 2026-11-25`,
      ),
    );
  }
  // A typed time has no fraction, and includes its whole second.
  const endMs = (Math.floor(time.getTime() / 1000) + 1) * 1000;
  // A remnant is no state that the volume ever had.
  const byTime = trusted.filter(({ isRemnant }) => !isRemnant).sort((a, b) => a.timeMs - b.timeMs);
  const found = byTime.findLast(({ timeMs }) => timeMs < endMs);
  if (found) return found;
  throw new Exit(
    "failed",
    `The vault does not reach back to ${momentText(time.toISOString())}: its first restore point is of ${
      momentText(dateOf(byTime[0]))
    }`,
  );
}

function dateOf({ timeMs }: Point): string {
  return new Date(timeMs).toISOString();
}
