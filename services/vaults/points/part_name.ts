import { hash } from "node:crypto";

const PART_PREFIX = ".lux9-part-";
/** Ends the name of a file that has zeros in place of its lost chunks. */
export const DAMAGED_SUFFIX = ".lux9-damaged";

/** Whether an earlier attempt at the restore may have left this name. */
export function isLeftByRestore(name: string): boolean {
  return name.startsWith(PART_PREFIX) || name.endsWith(DAMAGED_SUFFIX);
}

/** The name of an unfinished upload, which synced folders leave alone. */
export function partName(target: string): string {
  const slash = target.lastIndexOf("/");
  return `${target.slice(0, slash)}/${PART_PREFIX}${
    hash("sha256", `new${target.slice(slash)}`, "hex").slice(0, 24)
  }`;
}
