import type { DatabaseSync } from "node:sqlite";

/**
 * Machines have a wrong clock at times: a board without a battery begins in 1970, another one is a year ahead until somebody sees it. What goes for good because it
 * is old must not go by the word of such a clock alone. These functions hold it against the days on which the volume was used.
 */

const DAY_SEC = 24 * 3600;
/** A clock that was ahead on fewer days than this makes nothing older. */
const DAYS_TO_BELIEVE = 7;

/**
 * The time as of which things are old, seconds since 1970: `nowSec`, but no later than the last days on which the volume was used allow. A volume that was away for long gets there within
 * a week of use.
 */
export function believedSec(db: DatabaseSync, nowSec: number): number {
  const days = db.prepare(SQL.days).all(nowSec, DAYS_TO_BELIEVE) as { day: number }[];
  return days.reduce((sec, { day }, i) => Math.min(sec, (day + i + 1) * DAY_SEC), nowSec);
}

/**
 * Whether the clock may be behind: records of a later time are here, and since then the volume was not used on more days than these are of. Where they were written with a clock that was ahead, it is
 * over after as many days as that was.
 */
export function mayBeBehind(db: DatabaseSync, nowSec: number): boolean {
  const { last, days } = db.prepare(SQL.later).get(nowSec) as { last: number | null; days: number };
  if (last === null) return false;
  return (db.prepare(SQL.daysSince).get(last) as { days: number }).days <= days;
}

/** Gives the last record that is older than so many days, with all before it; 0 where none is for sure. */
export function recordsByAge(db: DatabaseSync, nowSec: number): (days: number) => number {
  const lastOf = (sql: string, ...values: number[]) =>
    (db.prepare(sql).get(...values) as { seq: number | null }).seq ?? 0;
  const sec = mayBeBehind(db, nowSec) ? undefined : believedSec(db, nowSec);
  return (days) => {
    if (days === 0) return lastOf(SQL.last);
    if (sec === undefined) return 0;
    const recent = db.prepare(SQL.firstWithin).get(sec - days * DAY_SEC, nowSec);
    // What is of a time to come is as old as what was written next.
    return recent === undefined ? lastOf(SQL.lastUpTo, nowSec) : lastOf(SQL.before, recent.seq as number);
  };
}

const SQL = {
  days: "SELECT DISTINCT time / 86400 AS day FROM moment WHERE time <= ? ORDER BY day DESC LIMIT +?",
  later: "SELECT max(seq) AS last, count(DISTINCT time / 86400) AS days FROM moment WHERE time > ?",
  daysSince: "SELECT count(DISTINCT time / 86400) AS days FROM moment WHERE seq > ?",
  last: "SELECT max(seq) AS seq FROM moment",
  lastUpTo: "SELECT max(seq) AS seq FROM moment WHERE time <= ?",
  firstWithin: "SELECT seq FROM moment WHERE time > ? AND time <= ? ORDER BY seq LIMIT 1",
  before: "SELECT max(seq) AS seq FROM moment WHERE seq < ?",
} as const;
