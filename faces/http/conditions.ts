import type { Condition } from "../client/files/mod.ts";

/** RFC 9110, 5.6.7. `Date.parse` also takes `0` for a date. */
const HTTP_DATES = [
  /^[A-Z][a-z]{2}, \d\d? [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d GMT$/,
  /^[A-Z][a-z]+day, \d\d-[A-Z][a-z]{2}-\d\d \d\d:\d\d:\d\d GMT$/,
  /^[A-Z][a-z]{2} [A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \d{4}$/,
];

/** If-Match, If-None-Match and If-Unmodified-Since (RFC 9110, 13.1). */
export function conditionOf({ headers }: Request): Condition {
  return {
    ifMatch: tagsOf(headers.get("if-match")),
    // Only this one compares weakly.
    ifNoneMatch: tagsOf(headers.get("if-none-match")?.replaceAll("W/", "") ?? null),
    ifUnmodifiedSince: secondsOf(headers.get("if-unmodified-since")),
  };
}

/** Seconds since 1970. A date that is not valid counts as absent. */
export function secondsOf(date: string | null): number | undefined {
  // The third form names no zone, and means GMT too.
  const ms = date !== null && HTTP_DATES.some((form) => form.test(date))
    ? Date.parse(date.replace(/( GMT)?$/, " GMT"))
    : NaN;
  return Number.isNaN(ms) ? undefined : Math.floor(ms / 1000);
}

function tagsOf(header: string | null): string[] | "*" | undefined {
  return header === "*" ? header : header?.split(",").map((tag) => tag.trim());
}
