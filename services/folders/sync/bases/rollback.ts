/**
 * Finds a folder that has gone back in time, as with an earlier image or snapshot of its disk. It has all the other signs of
 * the folder that was synced, but no program can set a change time back.
 */
import type { BaseIndex } from "./base_index.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import { ctimeOf } from "../disk/local_file.ts";
import { parseTime, split } from "../entry.ts";
import { openPath } from "../rights/read_rights.ts";
import type { Entry } from "../types.ts";

/** The key under which the index has the time of the folder's last orderly stop, in seconds. */
const STOPPED = "stopped";
/** A power cut may undo the writes of this many seconds. Linux writes files back after about 30. */
const UNWRITTEN_SEC = 120;
/** File times come from a clock that lags by up to one tick of the kernel. */
const TICK_SEC = 0.05;

/** `isStart`: the power may have failed since the bases were recorded. */
export function isRolledBack(disk: Disk, index: BaseIndex, isStart: boolean): boolean {
  // FAT has no change times, and those of a network file system come from caches and other clocks.
  if (!disk.keepsNames) return false;
  // A base from the future shows that the clock was set back.
  const nowSec = Date.now() / 1000;
  let paths = index.lastChanged(nowSec);
  if (isStart && paths.length > 0) {
    const newestSec = changeSec(index.get(paths[0])!.folder);
    const stoppedSec = Number(index.meta(STOPPED) ?? 0);
    if (stoppedSec < newestSec) paths = index.lastChanged(Math.max(stoppedSec, newestSec - UNWRITTEN_SEC));
  }
  return paths.some((path) => attempt(() => isBeforeBase(disk, index, path)));
}

/** Notes that no power cut has ended this run. */
export function noteStop(index: BaseIndex): void {
  // A failed round may have left changes that must not be committed.
  if (index.hasChanges) return;
  try {
    index.setMeta(STOPPED, String(Date.now() / 1000));
    index.commit();
  } catch {
    // As on a full disk. The next start then allows for a power cut.
  }
}

function isBeforeBase(disk: Disk, index: BaseIndex, path: string): boolean {
  const base = index.get(path)!.folder;
  const isEarlier = (entry: Entry) => changeSec(entry) < changeSec(base) - TICK_SEC;
  const found = disk.find(path);
  if (found?.id === base.id) return isEarlier(found);
  // Deleting, moving or replacing the file would have changed the nearest directory that is left.
  for (let dir = split(path)[0]; dir !== ""; dir = split(dir)[0]) {
    const entry = disk.find(dir);
    if (entry === undefined) continue;
    const known = index.get(dir)?.folder;
    // A directory that was moved here brings its old times along, and may have got a base since.
    return entry.id === known?.id && entry.stamp !== known.stamp && isEarlier(entry);
  }
  using top = openPath(disk, "");
  return isEarlier(top.entry);
}

function changeSec(entry: Pick<Entry, "stamp">): number {
  const { sec, nsec } = parseTime(ctimeOf(entry));
  return sec + nsec / 1e9;
}
