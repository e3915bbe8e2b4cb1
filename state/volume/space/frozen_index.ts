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
 * The name under which SQLite reads a volume's database without making any file, if the disk has no room for one and the
 * database is whole without its log. Nothing may write to the database while it is open so
 * (https://www.sqlite.org/uri.html#uriimmutable).
 */
export function frozenIndex(folder: string): string | undefined {
  if (!lacksRoomToRead(folder)) return undefined;
  const wal = statSync(`${folder}/${DATABASE_LOG}`, { throwIfNoEntry: false });
  return wal?.size ? undefined : `${pathToFileURL(`${folder}/${DATABASE}`)}?immutable=1`;
}
