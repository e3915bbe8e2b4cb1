/** Looks up what `findUnsynced` needs to know about a path, outside any pass. */
import { lstatSync } from "node:fs";
import { COMPANIONS } from "../../../../state/store/sqlite_files.ts";
import type { BaseIndex } from "../bases/base_index.ts";
import { attempt, Disk } from "../disk/disk.ts";
import { childOf, split } from "../entry.ts";
import type { UnsyncedFacts } from "../pending/find_unsynced.ts";
import type { TreeCalls } from "../tree/tree_side.ts";

/** `root` is the directory on the machine at which the paths begin. */
export function unsyncedFacts(
  root: string,
  tree: TreeCalls,
  indexNow: () => BaseIndex | undefined,
): Omit<UnsyncedFacts, "items" | "held"> {
  return {
    now: { dayMs: Date.now(), itemMs: performance.now() },
    changeTimeMs(path) {
      const times = ["", "-wal"].flatMap((suffix) => changeTimeMs(`${root}/${path}${suffix}`) ?? []);
      return times.length > 0 ? Math.max(...times) : undefined;
    },
    isOpenForWriting: (path) =>
      attempt(() => {
        using disk = new Disk(root);
        return disk.isOpenForWriting(path);
      }) ?? false,
    async lacksTreeVersion(path) {
      if (path === "") return true;
      const [dir, name] = split(path);
      // One item stands for a database with its journals.
      const names = ["", ...COMPANIONS].map((suffix) => name + suffix);
      // A tree that cannot be asked may have any change.
      const entries = await tree.stat(dir, names).catch(() => undefined);
      const index = indexNow();
      if (entries === undefined || index === undefined) return true;
      return names.some((one, i) => {
        const entry = entries[i];
        const base = index.get(childOf(dir, one))?.tree;
        if (entry === undefined || base === undefined) return entry !== undefined || base !== undefined;
        const hasSameContents = entry.kind === "file" && entry.id === base.id &&
          entry.version === base.version;
        return !hasSameContents || base.stamp !== "" && base.stamp !== entry.stamp;
      });
    },
  };
}

function changeTimeMs(path: string): number | undefined {
  try {
    return lstatSync(path).ctimeMs;
  } catch {
    // The name is only in the volume so far, or this user's commands cannot reach it either.
    return undefined;
  }
}
