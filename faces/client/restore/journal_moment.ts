/**
 * A database and its journals leave their names one after the other, and history may have kept the moment in between. The last
 * moment with a version of the database can therefore lack the journal that belongs to that version.
 */
import { ignoreErrno, joinPath } from "../../../os/mod.ts";
import { HEAD_BYTES, journalModeOf } from "../../../state/store/sqlite_files.ts";
import type { FileInfo, Files } from "../files/mod.ts";
import { isSameVersion } from "./compare.ts";
import { type Moment, type Past, pathAt } from "./past.ts";

/** The latest moment up to `last` at which the path has the same version, with its journal. That is `last` for any other file. */
export async function momentWithJournal(files: Files, past: Past, last: Moment): Promise<Moment> {
  const path = pathAt(past, last);
  // The restore itself reports contents that cannot be read.
  const head = await headOf(files, path).catch(() => undefined);
  const mode = head && journalModeOf(head);
  if (!mode) return last;
  const lstat = (path: string) =>
    ignoreErrno(["ENAMETOOLONG", "EINVAL", "EACCES"], files.find(path, { follow: false }));
  const version = await files.stat(path);
  for (const moment of past.moments.slice(past.moments.findIndex(({ name }) => name === last.name))) {
    const then = await lstat(pathAt(past, moment));
    if (!then || !isSameVersion(then, version)) break;
    const journal = await lstat(`${then.path}-${mode === "wal" ? "wal" : "journal"}`);
    if (!journal?.size) continue;
    // SQLite removes a WAL only when the database has all of it, so it never harms this version. But it commits by removing a
    // rollback journal, so that one counts only if it was moved aside.
    return mode === "wal" || await isBeside(files, path, journal) ? moment : last;
  }
  return last;
}

async function isBeside(files: Files, path: string, journal: FileInfo): Promise<boolean> {
  for await (const entry of files.entries(joinPath(path, ".."))) {
    if (entry.name.endsWith("-journal") && isSameVersion(entry, journal)) return true;
  }
  return false;
}

/** The first bytes of a regular file, by which a database is known. */
export async function headOf(files: Files, path: string): Promise<Uint8Array | undefined> {
  if ((await files.find(path, { follow: false }))?.type !== "file") return undefined;
  await using file = await files.tree.open(path);
  return await file.readBytes(0, HEAD_BYTES);
}
