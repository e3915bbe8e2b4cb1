import { Errno, errnoOfThrown } from "../errno.ts";
import { WasiMisuse } from "./process.ts";
import type { Value } from "./value.ts";

const CODES: Readonly<Record<number, string>> = {
  [Errno.ACCES]: "access",
  [Errno.BADF]: "bad-descriptor",
  [Errno.BUSY]: "busy",
  [Errno.EXIST]: "exist",
  [Errno.FBIG]: "file-too-large",
  [Errno.ILSEQ]: "illegal-byte-sequence",
  [Errno.INVAL]: "invalid",
  [Errno.ISDIR]: "is-directory",
  [Errno.LOOP]: "loop",
  // WASI 0.2 has no code for too many open files.
  [Errno.MFILE]: "insufficient-memory",
  [Errno.NAMETOOLONG]: "name-too-long",
  [Errno.NOENT]: "no-entry",
  [Errno.NOSPC]: "insufficient-space",
  [Errno.NOTCAPABLE]: "not-permitted",
  [Errno.NOTDIR]: "not-directory",
  [Errno.NOTEMPTY]: "not-empty",
  [Errno.NOTSUP]: "unsupported",
  [Errno.PERM]: "not-permitted",
  [Errno.ROFS]: "read-only",
  [Errno.XDEV]: "cross-device",
};

/** The `error-code` of wasi:filesystem for an errno of preview 1. */
export function errorCodeOf(errno: number): Value {
  return { enum: CODES[errno] ?? "io" };
}

/** Rethrows an exception that ends the run. */
export function errnoForGuest(thrown: unknown): number {
  if (thrown instanceof WasiMisuse) throw thrown;
  return errnoOfThrown(thrown);
}
