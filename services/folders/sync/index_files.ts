/** The files of the folders' indexes. Those of removed folders are set aside, in case the folder is added again. */
import { basename } from "node:path";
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

/** The indexes in a directory, the newest first. */
export function indexFilesIn(dir: string): string[] {
  return (isPresent(dir) ? listDirectory(dir) : [])
    .filter((name) => isRetired(name) || name.endsWith(".sqlite"))
    .map((name) => ({ file: `${dir}/${name}`, ageMs: ageMsOf(`${dir}/${name}`) }))
    .sort((a, b) => a.ageMs - b.ageMs).map(({ file }) => file);
}

/** Removes the retired indexes whose names are not `kept`. They get some time, since 0.7.0 has listed its removed folders nowhere. */
export function expireIndexFiles(dir: string, kept: ReadonlySet<string>): void {
  for (const file of indexFilesIn(dir).filter(isRetired)) {
    const isKept = kept.has(basename(file, retiredFile(".sqlite")));
    if (!isKept && ageMsOf(file) > RETIRED_MS_MAX) removeIndexFile(file);
  }
}

function ageMsOf(file: string): number {
  return Date.now() - Number(statIfThere(file)?.mtime);
}
