import { InvalidArgumentError } from "commander";

const SECONDS = { s: 1, m: 60, h: 3600, d: 86_400, w: 604_800 } as const;
const SECONDS_MAX = 366 * SECONDS.d;

/** Parses `30m`, `12h` or `7d` into seconds, for commander. Bad text is a usage error. */
export function secondsOf(text: string): number {
  const [, count, unit] = /^(\d{1,6})([smhdw])$/.exec(text) ?? [];
  const seconds = Number(count) * SECONDS[unit as keyof typeof SECONDS];
  if (seconds > 0 && seconds <= SECONDS_MAX) return seconds;
  throw new InvalidArgumentError(
    "Write a whole number above 0 and a unit, as 90s, 30m, 12h or 7d, for up to a year.",
  );
}
