/** The key in `meta` under which `Shortened` is stored, as JSON. */
export const SHORTENED = "historyShortened";

const REPORTED_SEC = 7 * 24 * 3600;

/** The size limit of history has deleted versions that were replaced or removed less than a week before. */
export interface Shortened {
  /** When it last did so. */
  readonly time: string;
  /** How many it has deleted since a week last passed without that. */
  readonly versions: number;
  /** The names of some of their files. */
  readonly names: readonly string[];
}

/** Undefined if the stored note is missing, damaged or more than a week old. */
export function shortenedOf(stored: unknown, nowSec: number): Shortened | undefined {
  if (typeof stored !== "string") return undefined;
  try {
    const { time, versions, names }: Shortened = JSON.parse(stored);
    const isWhole = Number.isSafeInteger(versions) &&
      [time, ...names.values()].every((text) => typeof text === "string");
    return isWhole && nowSec - Date.parse(time) / 1000 <= REPORTED_SEC
      ? { time, versions, names }
      : undefined;
  } catch {
    // A damaged note must not stop garbage collection, which writes the next one.
    return undefined;
  }
}
