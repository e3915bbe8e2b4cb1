import { S } from "../../9p/qid.ts";
import type { NodeRow } from "../store/mod.ts";
import type { Attributes, Kind } from "../tree/mod.ts";

/** The extended attribute in which the documents store a Plan 9 file's flags. The index does not list it. */
export const FLAGS_XATTR = "lux9.flags";

const TYPES: ReadonlyMap<Kind, number> = new Map([
  ["file", S.IFREG],
  ["directory", S.IFDIR],
  ["symlink", S.IFLNK],
  ["fifo", S.IFIFO],
  ["character", S.IFCHR],
  ["block", S.IFBLK],
  ["socket", S.IFSOCK],
]);
const KINDS = new Map([...TYPES].map(([kind, type]) => [type, kind]));

/** `S` type bits and permission bits. */
export function modeOf({ kind, mode }: Attributes): number {
  return TYPES.get(kind)! | mode;
}

/** Converts an index row to the attributes that documents store. */
export function attributesOf(row: Pick<NodeRow, Exclude<keyof Attributes, "kind">>): Attributes {
  const { mode, uid, gid, atime, mtime, ctime, target, rdev } = row;
  return {
    kind: KINDS.get(mode & S.IFMT)!,
    mode: mode & 0o7777,
    uid,
    gid,
    atime,
    mtime,
    ctime,
    target,
    rdev,
  };
}

/** Reads the Plan 9 flags from a node's extended attributes in the documents. */
export function flagsOf(xattrs: ReadonlyMap<string, Uint8Array>): number {
  return xattrs.get(FLAGS_XATTR)?.at(0) ?? 0;
}
