/**
 * Sizes and durations as people write them: docs/reference/configuration.md#sizes-and-durations. A text that is neither gives NaN,
 * which fails every check of a range. Servers' processes load this file, so it has no zod.
 */

const SIZE = /^(\d+(?:\.\d{1,2})?)\s*([kmgtp])(ib|b)?$/i;
const DURATION = /^(\d+(?:\.\d+)?)(?:\s*([a-z]+))?$/;
const TIME_UNITS: readonly (readonly [RegExp, ms: number])[] = [
  [/^ms$/, 1],
  [/^s(ec(ond)?s?)?$/, 1000],
  [/^m(in(ute)?s?)?$/, 60_000],
  [/^h(ours?|rs?)?$/, 3_600_000],
  [/^d(ays?)?$/, 86_400_000],
  [/^w(eeks?)?$/, 604_800_000],
];

export type TimeUnit = "ms" | "s" | "h" | "d";

/**
 * A bare number is bytes. As in coreutils, `G` and `GiB` are powers of 1024, `GB` of 1000. Three decimals are refused,
 * since `1.000M` means a thousand in much of the world.
 */
export function parseSize(text: string): number {
  if (/^\d+(\s*B)?$/i.test(text)) return parseInt(text);
  const [, digits, prefix = "", suffix] = SIZE.exec(text) ?? [];
  const base = suffix?.toLowerCase() === "b" ? 1000 : 1024;
  return Math.round(Number(digits) * base ** (1 + "kmgtp".indexOf(prefix.toLowerCase())));
}

/** The milliseconds of a duration that has a unit. */
export function parseDuration(text: string): number {
  const [, digits, unit = ""] = DURATION.exec(text) ?? [];
  // Without the rounding, 1.1h would be 3960000.0000000005.
  return Number((Number(digits) * unitMs(unit)).toPrecision(15));
}

/** A duration as a count of `unit`, for a setting in which a bare number has that unit. */
export function parseDurationIn(unit: TimeUnit, text: string): number {
  // In restic, 6m keeps six months. Read as minutes, it would discard that history.
  if (unit === "d" && text.endsWith("m")) return NaN;
  return /^\d+(\.\d+)?$/.test(text) ? Number(text) : parseDuration(text) / unitMs(unit);
}

/** The whole number of an option whose name may end in its unit, as `historyBytes` and `idleSec` do. */
export function parseNamedAmount(name: string, text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (/(^b|B)ytes$/.test(name)) return parseSize(text);
  return name.endsWith("Sec") ? Math.ceil(parseDuration(text) / 1000) : NaN;
}

function unitMs(unit: string): number {
  return TIME_UNITS.find(([pattern]) => pattern.test(unit))?.[1] ?? NaN;
}
