import { crc32 } from "node:zlib";
import { NineError } from "../../os/mod.ts";
import type { Principal, Timestamp } from "../../9p/mod.ts";
import { S } from "../../9p/qid.ts";
import { type Fields, FixedPacker, FixedUnpacker } from "../operation/mod.ts";

export const ROOT_INO = 1;

export interface NodeRow {
  readonly ino: number;
  /** `S` type bits and permission bits. */
  mode: number;
  uid: Principal;
  gid: Principal;
  /** The user who last changed the contents. */
  muid: Principal;
  /** Qt.APPEND, Qt.EXCL, Qt.TMP. */
  flags: number;
  /** The number of names. A file without any exists only for the clients that hold it open. */
  nlink: number;
  /** Bytes for a regular file, names for a directory, and bytes of the target for a symlink. */
  size: number;
  /** The number of subdirectories. */
  folders: number;
  rdev: number;
  target: string;
  /** Grows with each change of the contents. */
  version: number;
  atime: Timestamp;
  mtime: Timestamp;
  ctime: Timestamp;
  readonly btime: Timestamp;
  /** The descriptor of a regular file's settled contents, or null if it has none. */
  content: Uint8Array | null;
  /** The incarnation of the replica that wrote the contents. Rows that older releases stored lack it. */
  author?: string;
}

/** The row of a file that was just created, before it gets its name. */
export function newNode(
  { ino, mode, uid, gid, flags, rdev, target }: Omit<Fields<"create">, "parent" | "eid" | "name">,
  time: Timestamp,
  version: number,
): NodeRow {
  return {
    ino,
    mode,
    uid,
    gid,
    muid: uid,
    flags,
    nlink: 0,
    folders: 0,
    rdev,
    target,
    version,
    size: (mode & S.IFMT) === S.IFLNK ? utf8.encode(target).byteLength : 0,
    atime: time,
    mtime: time,
    ctime: time,
    btime: time,
    content: null,
  };
}

export function isDirectory({ mode }: NodeRow): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}

export function sameTime(a: Timestamp, b: Timestamp): boolean {
  return a.sec === b.sec && a.nsec === b.nsec;
}

const utf8 = new TextEncoder();
const packer = new FixedPacker();

/**
 * Packs a row: a checksum, the inode number, and the fields. The view is valid until the next row or checksum
 * is packed.
 */
export function packNode(row: NodeRow): Uint8Array {
  packer.begin().u32(0).integer(row.ino).u32(row.mode).u8(row.flags).u32(row.nlink).integer(row.size)
    .integer(row.folders).integer(row.rdev).integer(row.version)
    .time(row.atime).time(row.mtime).time(row.ctime).time(row.btime)
    .text(row.uid).text(row.gid).text(row.muid).text(row.target).bytes(row.content);
  // Last, because stored rows without an author end after the contents.
  if (row.author !== undefined) packer.text(row.author);
  return packer.sealed();
}

/** Verifies the checksum and the inode number. The returned reader is positioned at the mode. */
function checked(ino: number, packed: Uint8Array): FixedUnpacker {
  const from = new FixedUnpacker(packed);
  if (from.left < 4 || from.u32() !== crc32(packed.subarray(4)) || from.integer() !== ino) {
    throw new NineError(
      "EIO",
      `The index row of file ${ino} does not match its checksum: run lux9 volume verify`,
    );
  }
  return from;
}

/** The fields of a row that a listing shows. */
export type NodeHead = Pick<
  NodeRow,
  "ino" | "mode" | "flags" | "nlink" | "size" | "folders" | "rdev" | "version"
>;

/** Like `unpackNode`, with the same check, but unpacks only the first fields. */
export function unpackHead(ino: number, packed: Uint8Array): NodeHead {
  return headOf(ino, checked(ino, packed));
}

function headOf(ino: number, from: FixedUnpacker): NodeHead {
  return {
    ino,
    mode: from.u32(),
    flags: from.u8(),
    nlink: from.u32(),
    size: from.integer(),
    folders: from.integer(),
    rdev: from.integer(),
    version: from.integer(),
  };
}

/** Throws EIO if the row is damaged or belongs to another file. */
export function unpackNode(ino: number, packed: Uint8Array): NodeRow {
  const from = checked(ino, packed);
  const { mode, flags, nlink, size, folders, rdev, version } = headOf(ino, from);
  return {
    ino,
    mode,
    flags,
    nlink,
    size,
    folders,
    rdev,
    version,
    atime: from.time(),
    mtime: from.time(),
    ctime: from.time(),
    btime: from.time(),
    uid: from.text(),
    gid: from.text(),
    muid: from.text(),
    target: from.text(),
    content: from.bytes(),
    author: from.left > 0 ? from.text() : undefined,
  };
}

/** A checksum of a name in a directory and the file that it leads to. */
export function edgeSum(eid: number, parent: number, name: string, ino: number): number {
  return crc32(packer.begin().integer(eid).integer(parent).integer(ino).text(name).packed());
}

export function xattrSum(ino: number, name: string, value: Uint8Array): number {
  return crc32(packer.begin().integer(ino).text(name).bytes(value).packed());
}
