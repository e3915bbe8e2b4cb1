/** The files of the folders' indexes. Those of removed folders are kept for a while, in case the folder was only moved. */
import { listDirectory } from "../../../os/libc/mod.ts";
import { isPresent, removeQuietly, statIfThere } from "../../../os/mod.ts";
import { sqlitePaths } from "../../../lib/sqlite_paths.ts";

const RETIRED = ".retired";
const OPENINGS = "-openings";
const RETIRED_MS_MAX = 30 * 24 * 3600_000;

export function removeIndexFile(file: string): void {
  removeQuietly(sendNotesFile(file));
  removeQuietly(openingsFile(file));
  for (const path of sqlitePaths(file)) removeQuietly(path);
}

export function sendNotesFile(file: string): string {
  return `${file}-sends`;
}

/** Has a line `ID OPERATION` for each time that the volume was opened while the folder was paused. */
export function openingsFile(file: string): string {
  return file + OPENINGS;
}

export function retiredFile(file: string): string {
  return file + RETIRED;
}

export function isRetired(file: string): boolean {
  return file.endsWith(RETIRED);
}

export function retireIndexFile(file: string): void {
  const retired = retiredFile(file);
  removeIndexFile(retired);
  removeQuietly(sendNotesFile(file));
  try {
    for (const suffix of [OPENINGS, "-wal", ""]) {
      if (isPresent(file + suffix)) Deno.renameSync(file + suffix, retired + suffix);
    }
    Deno.utimeSync(retired, new Date(), new Date());
  } catch {
    // A full disk must not keep a folder from being removed.
    for (const one of [file, retired]) removeIndexFile(one);
  }
}

/** The indexes in a directory, the newest first. Removes the retired ones whose time is over. */
export function indexFilesIn(dir: string): string[] {
  const found: { file: string; ageMs: number }[] = [];
  for (const name of isPresent(dir) ? listDirectory(dir) : []) {
    const file = `${dir}/${name}`;
    const ageMs = Date.now() - Number(statIfThere(file)?.mtime);
    if (isRetired(file) && ageMs > RETIRED_MS_MAX) removeIndexFile(file);
    else if (isRetired(file) || file.endsWith(".sqlite")) found.push({ file, ageMs });
  }
  return found.sort((a, b) => a.ageMs - b.ageMs).map(({ file }) => file);
}
