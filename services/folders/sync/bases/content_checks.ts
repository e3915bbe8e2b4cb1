import type { Disk } from "../disk/disk.ts";
import type { Entry } from "../types.ts";
import type { BaseIndex } from "./base_index.ts";

const INTERVAL_MS = 7 * 24 * 3600_000;
/** More written files than this between two passes lead to a check of all. */
const WRITTEN_MAX = 100_000;

/**
 * Finds the changes that stamps do not show. FAT, exFAT and sshfs keep no change time, so `cp -p` of a file with the same size
 * and mtime leaves no trace there. Contents are then compared after inotify has seen a write, on request, once a week,
 * and when a disk appears. A network file system is not read at each start, so its status says what may be missed.
 */
export class ContentChecks {
  readonly #written = new Set<string>();
  #wantsAll = false;
  #dependsOnServer = false;

  /** Whether files can change unseen even while the folder is watched. */
  mayMissEdits(index: BaseIndex): boolean {
    return this.#dependsOnServer && index.totals().files > 0 && !showsChangeTimes(index);
  }

  written(path: string): void {
    if (this.#written.size < WRITTEN_MAX) this.#written.add(path);
    else this.requestAll();
  }

  requestAll(): void {
    this.#wantsAll = true;
  }

  /** Clears the stamps that the next pass must not rely on. Returns true if it has to visit all files. */
  prepare(disk: Disk, index: BaseIndex): boolean {
    const wantsAll = this.#wantsAll;
    const written = [...this.#written];
    this.#wantsAll = false;
    this.#written.clear();
    this.#dependsOnServer = disk.keepsChangeTimes === undefined && !disk.isLikeFat;
    if (disk.keepsChangeTimes) return false;

    const isDue = wantsAll || Math.abs(Date.now() - Number(index.meta("compared") ?? 0)) > INTERVAL_MS;
    if (isDue) index.setMeta("compared", String(Date.now()));
    if (!isDue && written.length === 0 || (disk.keepsChangeTimes ?? showsChangeTimes(index))) return false;
    if (isDue) index.clearFolderStamps();
    else for (const path of written) index.clearFolderStamps(path);
    return isDue;
  }
}

/** Whether an unchanged stamp proves unchanged contents. If not, the file has to be read before it is replaced or removed. */
export function isStampProof(disk: Disk, entry: Pick<Entry, "stamp" | "mtime">): boolean {
  return disk.keepsChangeTimes ?? hasChangeTime(entry);
}

function showsChangeTimes(index: BaseIndex): boolean {
  return index.sample().some((path) => hasChangeTime(index.get(path)!.folder));
}

/** A FUSE server without change times reports the mtime in their place. The ctime is the last part of a stamp. */
function hasChangeTime({ stamp, mtime }: Pick<Entry, "stamp" | "mtime">): boolean {
  return stamp !== "" && !stamp.endsWith(` ${mtime}`) && !stamp.endsWith(" 0.0");
}
