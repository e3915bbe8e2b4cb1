import { S } from "../../../9p/qid.ts";
import { type Entry, isFolder } from "../archive/entry.ts";
import type { Point } from "../head/mod.ts";

/** An entry as the tree shows it. `cp -a` copies all that it sees, so it must not see rights that a restore would withhold. */
export function shownEntry(entry: Entry, { isForeign }: Point): Entry {
  // A mount may show another owner than the recorded one, and the copy would then run as that user.
  const mode = isFolder(entry) && !isForeign ? entry.mode : entry.mode & ~(S.ISUID | S.ISGID);
  if (!isForeign) return { ...entry, mode };
  const xattrs = new Map(entry.xattrs.entries().filter(([name]) => name.startsWith("user.")));
  return { ...entry, mode, xattrs, rdev: 0 };
}
