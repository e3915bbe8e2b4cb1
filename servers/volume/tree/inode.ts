import { type Attr, type Principal, type Qid, qidType, S, type Timestamp } from "../../../9p/mod.ts";
import type { NodeRow } from "../../../state/store/mod.ts";
import { Contents } from "../contents.ts";
import type { Dentry } from "./dentry.ts";

/**
 * Bit 52 of a qid's path is set for stored files, so that outputs computed from them can have lower numbers.
 */
const STORED = 0x10_0000_0000_0000;

/** Shared empty collections for everything that is not a directory. */
const NO_DENTRIES = new Set<Dentry>();
const NO_NAMES = new Map<string, number>();

/** A file in memory, with all local operations applied. Its hard links share one Inode. */
export class Inode {
  readonly ino: number;
  mode: number;
  uid: Principal;
  gid: Principal;
  muid: Principal;
  flags: number;
  nlink: number;
  folders: number;
  readonly rdev: number;
  readonly target: string;
  version: number;
  atime: Timestamp;
  mtime: Timestamp;
  ctime: Timestamp;
  readonly btime: Timestamp;
  readonly contents: Contents | undefined;
  #size: number;
  /** The number of fids and other references, through any of its dentries. */
  holds = 0;
  /** The number of its dentries in the table. */
  places = 0;
  /** Caches whether the file has `security.capability`. */
  isCapable: boolean | undefined;
  /** Whether the store was told that this orphan is no longer open. */
  isForgotten = false;

  /** For a directory: the names that the index does not have yet, oldest first. */
  readonly fresh: Set<Dentry>;
  /**
   * For a directory: removed names that the index may still have, each with the operation that removed it.
   */
  readonly gone: Map<string, number>;
  #xattrs: Map<string, { value: Uint8Array | null; number: number }> | undefined;

  constructor(row: NodeRow) {
    this.ino = row.ino;
    this.mode = row.mode;
    this.uid = row.uid;
    this.gid = row.gid;
    this.muid = row.muid;
    this.flags = row.flags;
    this.nlink = row.nlink;
    this.folders = row.folders;
    this.rdev = row.rdev;
    this.target = row.target;
    this.version = row.version;
    this.atime = row.atime;
    this.mtime = row.mtime;
    this.ctime = row.ctime;
    this.btime = row.btime;
    this.#size = row.size;
    // Tens of thousands of inodes are in memory, and most are not directories.
    this.fresh = this.isDirectory ? new Set() : NO_DENTRIES;
    this.gone = this.isDirectory ? new Map() : NO_NAMES;
    this.contents = this.type === S.IFREG ? new Contents(row.ino, row.content, row.size) : undefined;
  }

  /** Reloads the file from its row. The index must have caught up with all operations. */
  reload(row: NodeRow): void {
    const { mode, uid, gid, muid, flags, nlink, folders, version, atime, mtime, ctime, size, content } = row;
    if (version !== this.version || (this.contents?.changes ?? 0) > 0) this.contents?.replace(content, size);
    Object.assign(this, { mode, uid, gid, muid, flags, nlink, folders, version, atime, mtime, ctime });
    this.#size = size;
    this.isCapable = undefined;
    if (nlink > 0) this.isForgotten = false;
  }

  /** Extended attributes that the index does not have yet. A removed one has the value null. */
  get xattrs(): Map<string, { value: Uint8Array | null; number: number }> {
    return this.#xattrs ??= new Map();
  }

  get type(): number {
    return this.mode & S.IFMT;
  }
  get isDirectory(): boolean {
    return (this.mode & S.IFMT) === S.IFDIR;
  }

  /** Bytes of a regular file, names in a directory, bytes of a symlink's target. */
  get size(): number {
    return this.contents?.size ?? this.#size;
  }

  /** Adjusts a directory's counts of names and of subdirectories. */
  grow(names: number, folders: number): void {
    this.#size += names;
    this.folders += folders;
  }

  qid(): Qid {
    return qidOf(this);
  }

  /** Records that operation `number` changed the contents. */
  touched(number: number, by: Principal, now: Timestamp): void {
    this.version = number;
    this.muid = by;
    this.mtime = this.ctime = now;
  }
}

export function qidOf(
  { mode, flags, version, ino }: Pick<NodeRow, "mode" | "flags" | "version" | "ino">,
): Qid {
  // Rule R20: 32 bits, never 0. The remainder of a double is slow, and seldom needed.
  const folded = version < 0xffff_ffff ? version : version % 0xffff_ffff;
  return { type: qidType(mode) | flags, version: folded + 1, path: STORED + ino };
}

/** The stat(2) attributes of a row or of an inode in memory. */
export function attrOf(row: Omit<NodeRow, "content">): Attr {
  const { size, mode, atime, mtime, ctime, btime } = row;
  return {
    qid: qidOf(row),
    mode,
    uid: row.uid,
    gid: row.gid,
    muid: row.muid,
    nlink: (mode & S.IFMT) === S.IFDIR && row.nlink > 0 ? 2 + row.folders : row.nlink,
    rdev: row.rdev,
    size,
    blksize: 4096,
    blocks: Math.ceil(size / 512),
    atimeSec: atime.sec,
    atimeNsec: atime.nsec,
    mtimeSec: mtime.sec,
    mtimeNsec: mtime.nsec,
    ctimeSec: ctime.sec,
    ctimeNsec: ctime.nsec,
    btimeSec: btime.sec,
    btimeNsec: btime.nsec,
  };
}
