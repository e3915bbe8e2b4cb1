import { parseDuration, parseSize } from "../../lib/amounts.ts";
import { PRIORITIES, type Priority } from "../../lib/async/precedence.ts";
import { NineError } from "../../os/mod.ts";

/** Limits on what is stored. */
export const UNITS = ["bytes", "files"] as const;
export type Unit = typeof UNITS[number];
/** Limits on what a user does: requests a second, bytes a second, and milliseconds of translator time a minute. */
export const RATES = ["requests", "bandwidth", "compute"] as const;
export type Rate = typeof RATES[number];
export type Kind = "volumes" | "users";
export type Setting = Unit | Rate | "priority";
export const SETTINGS: Readonly<Record<Kind, readonly Setting[]>> = {
  volumes: UNITS,
  users: ["priority", ...RATES, ...UNITS],
};
/** Undefined stands for `none` and for `normal`. */
export type Value = number | Priority | undefined;

/** A class or limit as it is typed. EINVAL. */
export function parseSetting(line: string, setting: Setting): Value {
  if (setting !== "priority") return parseLimit(line, setting);
  const priority = PRIORITIES.find((one) => one === line.trim());
  if (priority !== undefined) return priority === "normal" ? undefined : priority;
  throw new NineError("EINVAL", `${JSON.stringify(line)} is no priority: write high, normal or low`);
}

interface Form {
  readonly parse: (text: string) => number;
  /** A rate may be written with this ending. It cannot be 0, which would make requests wait for ever. */
  readonly per?: string;
  readonly examples: string;
}

const FORMS: Readonly<Record<Unit | Rate, Form>> = {
  bytes: { parse: parseSize, examples: "1000000, 500MB or 1.5GiB" },
  files: { parse: () => NaN, examples: "10000" },
  requests: { parse: () => NaN, per: "/s", examples: "100 for 100 a second" },
  bandwidth: { parse: parseSize, per: "/s", examples: "500kB or 10MiB for so much a second" },
  compute: { parse: parseDuration, per: "/min", examples: "500ms or 10s for so much a minute" },
};

/** A limit as it is typed; undefined for `none`. EINVAL. */
export function parseLimit(line: string, unit: Unit | Rate): number | undefined {
  const { parse, per, examples } = FORMS[unit];
  const written = line.trim().replace(/^limit\s+/, "");
  if (written === "none") return undefined;
  const text = per && written.endsWith(per) ? written.slice(0, -per.length) : written;
  const limit = /^\d+$/.test(text) ? Number(text) : Math.round(parse(text));
  if (Number.isSafeInteger(limit) && (limit > 0 || !per)) return limit;
  const range = per ? "above 0 and below 2^53" : "below 2^53";
  throw new NineError(
    "EINVAL",
    `${JSON.stringify(line)} is no limit: write none, or a number ${range}, as ${examples}`,
  );
}
