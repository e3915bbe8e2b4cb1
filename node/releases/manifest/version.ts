import { z } from "zod";

const NUMBER = "(0|[1-9]\\d{0,8})";

/** A version as https://semver.org has it, without build metadata. It is safe as the name of a folder. */
export const VERSION_TEXT = z.string().max(64).regex(
  new RegExp(`^${NUMBER}\\.${NUMBER}\\.${NUMBER}(-[0-9A-Za-z-]+(\\.[0-9A-Za-z-]+)*)?$`),
  "must be a version such as 0.7.0 or 0.7.0-rc.1",
);

/** Negative if `a` is older than `b`, by semver's precedence: 0.9.0 < 0.10.0-rc.2 < 0.10.0-rc.10 < 0.10.0. */
export function compareVersions(a: string, b: string): number {
  const [[coreA, preA], [coreB, preB]] = [a, b].map((version) => version.split(/-(.*)/));
  const byCore = compareFields(coreA, coreB);
  if (byCore !== 0 || preA === preB) return byCore;
  return preA === undefined ? 1 : preB === undefined ? -1 : compareFields(preA, preB);
}

function compareFields(a: string, b: string): number {
  const left = a.split(".");
  const right = b.split(".");
  for (let i = 0; i < Math.min(left.length, right.length); i++) {
    const [x, y] = [left[i], right[i]].map((field) => /^\d+$/.test(field) ? BigInt(field) : field);
    if (typeof x !== typeof y) return typeof x === "bigint" ? -1 : 1;
    if (x !== y) return x < y ? -1 : 1;
  }
  return left.length - right.length;
}
