/** A snapshot or a time, as people write it. */
import { parseDuration } from "../../lib/amounts.ts";
import { Errno, errnoOf, type Tree } from "../../9p/mod.ts";
import { checkSnapshot } from "../../faces/client/control/mod.ts";
import { Exit } from "../base/exit.ts";
import { momentText } from "../base/text/field_text.ts";

export const TIMES_HELP =
  `A time works in place of a snapshot: yesterday, "2h ago", "3 days ago", 14:30, "yesterday 14:30", 2026-11-25 or
"2026-11-25 22:10". It is local unless it ends in Z or an offset, and means the last state that history has kept from then
or before. A snapshot with such a name comes first.`;

const AGO = /^(\d{1,9}(?:\.\d+)?|an?\b) *([a-z]+) +ago$/;
const DAY_AND_CLOCK =
  /^(today|yesterday|\d{4}-\d\d-\d\d)?[ t]?(?:(\d?\d):(\d\d)(?::(\d\d)(?:\.\d+)?)?(z|[+-]\d\d:\d\d)?)?$/;

/** The same as `momentNamed`, and says so where history does not reach back to a time: 9P would only say ENOENT. */
export async function findMoment(
  tree: Tree,
  volume: string,
  text: string,
  snapshots: readonly { readonly name: string }[],
): Promise<string> {
  const name = momentNamed(volume, text, snapshots);
  if (snapshots.some((one) => one.name === name)) return name;
  try {
    await tree.stat(`/snap/${volume}/${name}`);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
    throw new Exit(
      "failed",
      `The history of ${volume} does not reach back to ${momentText(name)}: name a later time, or a snapshot`,
    );
  }
  return name;
}

/** The name below `/snap/VOLUME`: a snapshot's name, or a time in UTC. */
export function momentNamed(
  volume: string,
  text: string,
  snapshots: readonly { readonly name: string }[],
): string {
  if (snapshots.some(({ name }) => name === text)) return text;
  const now = new Date();
  const time = timeOf(text, now);
  if (time === undefined) {
    checkSnapshot(volume, text, snapshots, '. Write a time as "3 days ago", 14:30 or 2026-11-25');
    return text;
  }
  if (time > now) throw new Exit("usage", `${JSON.stringify(text)} is in the future: name an earlier time`);
  return `${time.toISOString().slice(0, 19)}Z`;
}

/** Undefined for a text that is not a time. `yesterday` alone is at the present time of day, as in git and date(1). */
export function timeOf(text: string, now: Date): Date | undefined {
  const words = text.trim().toLowerCase()
    .replace(/ ?utc$/, "z")
    // The names of snapshots and restore points have dots in place of colons.
    .replace(/(?<=\dt)(\d\d)\.(\d\d)\./, "$1:$2:");
  if (words === "now") return now;
  const [, count = "", unit] = AGO.exec(words) ?? [];
  const before = new Date(now.getTime() - parseDuration(`${count[0] === "a" ? 1 : count}${unit}`));
  if (before.getFullYear() > 0) return before;

  const [whole, day = "today", hour, minute = "00", second = "00", zone = ""] = DAY_AND_CLOCK.exec(words) ??
    [];
  if (!whole || whole === "t") return undefined;
  const then = new Date(now);
  if (day === "yesterday") then.setDate(then.getDate() - 1);
  const isDate = /^\d/.test(day);
  if (!isDate && hour === undefined) return day === "yesterday" ? then : new Date(then.setHours(0, 0, 0, 0));
  const date = isDate
    ? day
    : new Date(then.getTime() - then.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
  // Date would take 30 February for a day in March.
  if (!new Date(date).toJSON()?.startsWith(date)) return undefined;
  const time = new Date(`${date}T${(hour ?? "0").padStart(2, "0")}:${minute}:${second}${zone.toUpperCase()}`);
  return Number.isNaN(time.getTime()) ? undefined : time;
}
