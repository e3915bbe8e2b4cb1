import { hashOf } from "../entry.ts";
import type { Entry, Xattrs } from "../types.ts";
import type { Recorded } from "./base_index.ts";

/** One side of a base. A file that `isRacy` gets no stamp, so that the next pass reads it again. */
export function recorded(
  { id, stamp, version, mode, mtime }: Entry,
  xattrs: Xattrs,
  isRacy = false,
): Recorded {
  const all = xattrs.map(([name, value]) => `${name}\0${value.toBase64()}`).join("\0");
  return { id, stamp: isRacy ? "" : stamp, version, mode, mtime, xattrs: all && hashOf(all) };
}
