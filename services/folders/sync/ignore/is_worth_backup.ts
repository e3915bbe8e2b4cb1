import { attempt, type Disk } from "../disk/disk.ts";
import { childOf } from "../entry.ts";
import type { Entry } from "../types.ts";
import { hasCacheTag, isNamedCache } from "./exclusions.ts";

/** Each scan looks again, so the search ends after so many names. */
const NAMES_MAX = 1000;

/** Whether an ignored name is a regular file, or may have one below it. A cache has none that a user would miss. */
export function isWorthBackup(disk: Disk, path: string, entry: Entry): boolean {
  let names = 0;
  function isWorth(path: string, { kind }: Entry): boolean {
    if (isNamedCache(path)) return false;
    if (kind !== "directory") return kind === "file" || kind === "mount";
    if (hasCacheTag(disk, path)) return false;
    return disk.list(path).values().some((name) => {
      const child = childOf(path, name);
      const found = disk.find(child);
      return ++names > NAMES_MAX || found !== undefined && isWorth(child, found);
    });
  }
  return attempt(() => isWorth(path, entry)) ?? true;
}
