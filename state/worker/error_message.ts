import { Errno, errnoOf, reasonOf } from "../../os/mod.ts";

/** SQLite's result codes for a WAL, or a WAL index, that did not fit on the disk. */
const SQLITE_FULL = 13;
const SQLITE_IOERR_SHMSIZE = 4874;

/** Turns an exception into the message for the main isolate. */
export function errorMessage(thrown: unknown): { readonly errno: number; readonly message: string } {
  const code = (thrown as { errcode?: unknown } | null)?.errcode;
  const isFull = code === SQLITE_FULL || code === SQLITE_IOERR_SHMSIZE;
  return { errno: isFull ? Errno.ENOSPC : errnoOf(thrown), message: reasonOf(thrown) };
}
