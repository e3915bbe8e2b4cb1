import { statSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { roomAt } from "../../disk/mod.ts";
import { DATABASE, DATABASE_LOG } from "../../guard/mod.ts";

/** SQLite makes a file of 32 KiB for its shared memory before it reads anything. */
const SHARED_BYTES = 64 * 1024;

/** Whether the disk has too little room for SQLite to open a database in the ordinary way. */
export function lacksRoomToRead(folder: string): boolean {
  return roomAt(folder).available < SHARED_BYTES;
}

/**
 * A URI with which SQLite reads a volume's database without creating any file. Undefined unless the disk
 * lacks room for such files and the WAL is empty. Nothing may write to the database while it is open this way
 * (https://www.sqlite.org/uri.html#uriimmutable).
 */
export function frozenIndex(folder: string): string | undefined {
  if (!lacksRoomToRead(folder)) return undefined;
  const wal = statSync(`${folder}/${DATABASE_LOG}`, { throwIfNoEntry: false });
  return wal?.size ? undefined : `${pathToFileURL(`${folder}/${DATABASE}`)}?immutable=1`;
}
