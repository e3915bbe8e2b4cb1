import type { DatabaseSync } from "node:sqlite";

/**
 * Clocks can be wrong: a board without a battery starts in 1970, and another machine is a year ahead until
 * someone notices. So data must not expire by the clock alone. These functions check the clock against the
 * days on which the volume was used.
 */

const DAY_SEC = 24 * 3600;
/** A clock that was ahead on fewer days of use than this does not age anything. */
const DAYS_TO_BELIEVE = 7;

/**
 * The time to use for expiry, in seconds since 1970: `nowSec`, capped by the last days on which the volume
 * was used. After a long pause it catches up with `nowSec` within a week of use.
 */
export function believedSec(db: DatabaseSync, nowSec: number): number {
  const days = db.prepare(SQL.days).all(nowSec, DAYS_TO_BELIEVE) as { day: number }[];
  return days.reduce((sec, { day }, i) => Math.min(sec, (day + i + 1) * DAY_SEC), nowSec);
}

/**
 * Whether the clock may be behind: some records have later times, and the days of use since then do not
 * outnumber their days. If a clock that was ahead wrote them, this ends after as many days of use as it was
 * ahead on.
 */
export function mayBeBehind(db: DatabaseSync, nowSec: number): boolean {
  const { last, days } = db.prepare(SQL.later).get(nowSec) as { last: number | null; days: number };
  if (last === null) return false;
  return (db.prepare(SQL.daysSince).get(last) as { days: number }).days <= days;
}

/**
 * Returns a function from an age in days to the last record up to which all are older than that, or 0 if none
 * surely is.
 */
export function recordsByAge(db: DatabaseSync, nowSec: number): (days: number) => number {
  const lastOf = (sql: string, ...values: number[]) =>
    (db.prepare(sql).get(...values) as { seq: number | null }).seq ?? 0;
  const sec = mayBeBehind(db, nowSec) ? undefined : believedSec(db, nowSec);
  return (days) => {
    if (days === 0) return lastOf(SQL.last);
    if (sec === undefined) return 0;
    const recent = db.prepare(SQL.firstWithin).get(sec - days * DAY_SEC, nowSec);
    // A record with a future time counts as old as the record after it.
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
