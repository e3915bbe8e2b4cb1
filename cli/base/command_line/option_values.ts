import { InvalidArgumentError } from "commander";
import { parseDuration, parseDurationIn } from "../../../lib/amounts.ts";

const SECONDS_MAX = 366 * 86_400;

/** Parses `30m`, `12h` or `7d` into seconds, for commander. Bad text is a usage error. */
export function secondsOf(text: string): number {
  const seconds = Math.ceil(parseDuration(text)) / 1000;
  if (seconds > 0 && seconds <= SECONDS_MAX) return seconds;
  throw new InvalidArgumentError(
    "Write a number above 0 and a unit, as 90s, 30m, 12h or 7d, for up to a year.",
  );
}

/** The same, where a bare number is seconds, as for flock(1), and 0 does not wait. */
export function waitSecondsOf(text: string): number {
  const seconds = parseDurationIn("s", text);
  if (seconds <= SECONDS_MAX) return seconds;
  throw new InvalidArgumentError("Write a time of up to a year, as 0, 90s or 30m.");
}

export function numberWithin(min: number, max: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`Write a number from ${min} to ${max}.`);
  };
}

/** The parser of an option that takes a list with commas, and may be repeated. */
export function joinByCommas(text: string, before?: string): string {
  return before === undefined ? text : `${before},${text}`;
}
