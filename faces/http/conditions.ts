import type { Condition, Files } from "../client/files/mod.ts";
import { lastSentTag } from "./sent_versions.ts";

/** RFC 9110, 5.6.7. `Date.parse` also takes `0` for a date. */
const HTTP_DATES = [
  /^[A-Z][a-z]{2}, \d\d? [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d GMT$/,
  /^[A-Z][a-z]+day, \d\d-[A-Z][a-z]{2}-\d\d \d\d:\d\d:\d\d GMT$/,
  /^[A-Z][a-z]{2} [A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \d{4}$/,
];

/** If-Match, If-None-Match and If-Unmodified-Since (RFC 9110, 13.1) of a request for the file at `path`. */
export function conditionOf({ headers }: Request, files: Files, path: string): Condition {
  const ifUnmodifiedSince = secondsOf(headers.get("if-unmodified-since"));
  // A file can change twice in one second, so the date stands for the version that this client got with it.
  const sentTag = ifUnmodifiedSince === undefined ? undefined : lastSentTag(files, path, ifUnmodifiedSince);
  return {
    ifMatch: tagsOf(headers.get("if-match") ?? sentTag ?? null),
    // Only this one compares weakly.
    ifNoneMatch: tagsOf(headers.get("if-none-match")?.replaceAll("W/", "") ?? null),
    ifUnmodifiedSince,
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
