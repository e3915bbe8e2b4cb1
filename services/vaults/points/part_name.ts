import { hash } from "node:crypto";

export const PART_PREFIX = ".lux9-part-";

/** The name of an unfinished upload, which synced folders leave alone. */
export function partName(target: string): string {
  const slash = target.lastIndexOf("/");
  return `${target.slice(0, slash)}/${PART_PREFIX}${
    hash("sha256", `new${target.slice(slash)}`, "hex").slice(0, 24)
  }`;
}
