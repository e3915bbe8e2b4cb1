import { hashOf } from "../entry.ts";
import type { Entry, Loaded, Xattrs } from "../types.ts";
import type { Recorded } from "./base_index.ts";

/** One side of a base. A file that `isRacy` gets no stamp, so that the next pass reads it again. */
export function recorded(
  { id, stamp, version, mode, mtime, growing }: Entry,
  xattrs: Xattrs,
  isRacy = false,
): Recorded {
  const all = xattrs.map(([name, value]) => `${name}\0${value.toBase64()}`).join("\0");
  return { id, stamp: isRacy ? "" : stamp, version, mode, mtime, xattrs: all && hashOf(all), growing };
}

/** The folder's side of a base. */
export function recordedLocal(file: Loaded, isRacy = false): Recorded {
  return recorded(syncedEntry(file), file.xattrs, isRacy);
}

/** The entry with the mode that is compared and sent. */
export function syncedEntry({ entry, modeWithoutAcl }: Loaded): Entry {
  return modeWithoutAcl === undefined ? entry : { ...entry, mode: modeWithoutAcl };
}
