import { join } from "node:path";
import { Errno, errnoOf } from "../../../os/mod.ts";
import type { WantedServer } from "../../../node/config/mod.ts";
import { ageMs, GRAIN_MS } from "../../../lib/time/clock_grain.ts";
import { COARSE_TICK_MS, isCoarse } from "../../../lib/time/racy_times.ts";
import { FileStamp } from "../../../servers/host/mod.ts";

/** A folder with more entries counts as changed. */
const ENTRIES_MAX = 10_000;

/** Whether a server has something that two of its instances must not use at once: files that it writes, a device or a port. */
export async function keepsFiles(entries: readonly WantedServer[], stateFolder: string): Promise<boolean> {
  for (const { grants: { write, devices, listen, unconfined } = {} } of entries) {
    if (unconfined || [write, devices, listen].some((list) => list?.length)) return true;
  }
  try {
    for await (const _ of Deno.readDir(stateFolder)) return true;
    return false;
  } catch (thrown) {
    return errnoOf(thrown) !== Errno.ENOENT;
  }
}

/** Whether anything in the folder may have changed since `sinceMs`, by the wall clock. */
export async function hasChanged(folder: string, sinceMs: number): Promise<boolean> {
  const paths = [folder];
  try {
    for (const path of paths) {
      const { isDirectory, isSymlink } = await Deno.lstat(path);
      // A new symlink shows in the time of its directory.
      if (!isSymlink && mayHaveChanged(path, sinceMs)) return true;
      if (!isDirectory) continue;
      for await (const { name } of Deno.readDir(path)) {
        if (paths.push(join(path, name)) > ENTRIES_MAX) return true;
      }
    }
    return false;
  } catch {
    return true;
  }
}

function mayHaveChanged(path: string, sinceMs: number): boolean {
  const stamp = new FileStamp(path);
  stamp.isSame();
  const times = { ...stamp.times, mtimeSec: 0 };
  return ageMs(times, sinceMs) < (isCoarse(times) ? COARSE_TICK_MS : GRAIN_MS);
}
