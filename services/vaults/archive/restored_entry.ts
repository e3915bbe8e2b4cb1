/** Decides which rights of a restore point's entry can be believed. */
import { S } from "../../../9p/qid.ts";
import {
  ACCESS_ACL,
  isPrivileged,
  modeForAnyGroup,
  modeWithoutAcl,
  withoutPrivileges,
} from "../../../lib/rights/mod.ts";
import { GROWING_XATTR } from "../../../state/store/growing_mark.ts";
import type { Head, Point } from "../head/mod.ts";
import type { Entry } from "./entry.ts";

export interface Trust {
  /** The point may come from a thief. */
  readonly isForeign: boolean;
  /** The point tells a folder's files from the volume's own. */
  readonly hasRights: boolean;
  /** Other nodes could write the volume, and so give its files any owner and mode. */
  readonly hasOtherWriters: boolean;
}

export function trustIn(point: Point, { isShared, vector }: Head): Trust {
  return {
    isForeign: point.isForeign === true,
    hasRights: point.hasRights === true,
    hasOtherWriters: isShared === true || vector.length > 1,
  };
}

/** Whether the file may have come from a folder in which it had another owner, another group or an ACL. */
export function hasUnknownRights({ rights }: Entry, { hasRights, hasOtherWriters }: Trust): boolean {
  return rights === "unknown" || rights === undefined && (!hasRights || hasOtherWriters);
}

/** The entry with the owner, mode, time and attributes that its file gets outside a volume. */
export function restoredEntry(stored: Entry, trust: Trust, onLost: (what: string) => void = () => {}): Entry {
  const entry = withoutGrowingMark(stored);
  const { rights } = entry;
  let restored = entry;
  if (typeof rights === "object") {
    restored = {
      ...entry,
      mode: entry.mode & S.IFMT | rights.mode & 0o7777,
      uid: `uid:${rights.uid}`,
      gid: `gid:${rights.gid}`,
      mtime: rights.mtime ?? entry.mtime,
      xattrs: new Map([...userAttributesOf(entry), ...rights.xattrs]),
    };
  } else if (hasUnknownRights(entry, trust)) restored = { ...entry, mode: modeForAnyGroup(entry.mode) };
  const mayBeForged = trust.isForeign || typeof rights !== "object" && trust.hasOtherWriters;
  if (!mayBeForged) return restored;
  if (isPrivileged(restored)) onLost("its setuid, setgid or capabilities, which another node may have set");
  const { mode, xattrs } = withoutPrivileges(restored);
  const acl = xattrs.get(ACCESS_ACL);
  if (acl) onLost("its ACL, which another node may have set");
  return { ...restored, mode: acl ? modeWithoutAcl(mode, acl) : mode, xattrs: userAttributesOf(entry) };
}

/** The mark is no attribute of the user's. */
function withoutGrowingMark(entry: Entry): Entry {
  if (!entry.xattrs.has(GROWING_XATTR)) return entry;
  const xattrs = new Map(entry.xattrs.entries().filter(([name]) => name !== GROWING_XATTR));
  return { ...entry, xattrs };
}

export function userAttributesOf({ xattrs }: Entry): Entry["xattrs"] {
  return new Map(xattrs.entries().filter(([name]) => name.startsWith("user.")));
}
