/** A file as a restore point has it. Only its rights depend on the replica, so all writers pack one file to the same bytes. */
import type { Timestamp } from "../../../9p/mod.ts";
import { S } from "../../../9p/qid.ts";
import { FixedPacker, FixedUnpacker } from "../../../state/operation/mod.ts";
import { GROWING_XATTR, growingWriterOf } from "../../../state/store/growing_mark.ts";
import type { FileRights } from "../../../lib/rights/mod.ts";

export interface Entry {
  /** `S` type bits and permission bits. */
  readonly mode: number;
  /** 0 unless it is a regular file. */
  readonly size: number;
  /** The descriptor of a regular file that is not empty. */
  readonly content: Uint8Array | null;
  readonly mtime: Timestamp;
  readonly uid: string;
  readonly gid: string;
  readonly rdev: number;
  readonly target: string;
  /** The same for all names of a file that has several, and otherwise empty. */
  readonly link: string;
  readonly xattrs: ReadonlyMap<string, Uint8Array>;
  /** It was stored as it was read while a program was rewriting it. */
  readonly isUnfinished?: boolean;
  /** Only for the file of a folder, and from format 4 on. All other fields are the volume's. */
  readonly rights?: RecordedRights | "unknown";
}

/** The rights that a file had in its folder. */
export interface RecordedRights extends FileRights {
  /** Of a directory, whose time sync does not follow. */
  readonly mtime?: Timestamp;
  /** Stands for the replica whose folder had them. */
  readonly recorder: number;
  /** The file belonged to the user of that node, and had nothing but permission bits. */
  readonly isPlain: boolean;
}

const Flag = { PLAIN: 1, HAS_TIME: 2 } as const;

/** `isUnfinished` is stored as an attribute, so that it needs no new format. No file of a volume can have this one. */
const UNFINISHED = "lux9.unfinished";

const packer = new FixedPacker();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function packEntry(entry: Entry): Uint8Array {
  packer.begin().u32(entry.mode).integer(entry.size).bytes(entry.content).time(entry.mtime)
    .text(entry.uid).text(entry.gid).integer(entry.rdev).text(entry.target).text(entry.link);
  for (const [name, value] of entry.xattrs) packer.text(name).bytes(value);
  if (entry.isUnfinished) packer.text(UNFINISHED).bytes(new Uint8Array());
  // No attribute of a volume can have an absent name, so none can pass for rights.
  if (entry.rights) packer.bytes(null);
  if (typeof entry.rights === "object") packRights(entry.rights);
  return packer.packed().slice();
}

function packRights({ mode, uid, gid, recorder, isPlain, mtime, xattrs }: RecordedRights): void {
  packer.u8((isPlain ? Flag.PLAIN : 0) | (mtime ? Flag.HAS_TIME : 0)).u32(mode).u32(uid).u32(gid).u32(
    recorder,
  );
  if (mtime) packer.time(mtime);
  for (const [name, value] of xattrs) packer.text(name).bytes(value);
}

function readRights(from: FixedUnpacker): RecordedRights {
  const flags = from.u8();
  const rights = {
    mode: from.u32(),
    uid: from.u32(),
    gid: from.u32(),
    recorder: from.u32(),
    isPlain: (flags & Flag.PLAIN) !== 0,
    mtime: flags & Flag.HAS_TIME ? from.time() : undefined,
    xattrs: new Map<string, Uint8Array>(),
  };
  while (from.left > 0) rights.xattrs.set(from.text(), from.bytes() ?? new Uint8Array());
  return rights;
}

/** Throws EIO if the bytes end early. */
export function unpackEntry(bytes: Uint8Array): Entry {
  const from = new FixedUnpacker(bytes);
  const entry = {
    ...readStart(from),
    mtime: from.time(),
    uid: from.text(),
    gid: from.text(),
    rdev: from.integer(),
    target: from.text(),
    link: from.text(),
    xattrs: new Map<string, Uint8Array>(),
  };
  while (from.left > 0) {
    const name = from.bytes();
    if (name === null) {
      return Object.assign(entry, { rights: from.left > 0 ? readRights(from) : "unknown" as const });
    }
    entry.xattrs.set(decoder.decode(name), from.bytes() ?? new Uint8Array());
    if (entry.xattrs.delete(UNFINISHED)) Object.assign(entry, { isUnfinished: true });
  }
  return entry;
}

/** The first fields, which are all that counting and collecting need. */
export function startOf(bytes: Uint8Array): Pick<Entry, "mode" | "size" | "content"> {
  return readStart(new FixedUnpacker(bytes));
}

function readStart(from: FixedUnpacker): Pick<Entry, "mode" | "size" | "content"> {
  return { mode: from.u32(), size: from.integer(), content: from.bytes() };
}

/** Whether a folder has sent the file while a program was still writing it. The mark is one of its attributes, whichever release stored it. */
export function isGrowing(entry: Pick<Entry, "size" | "mtime" | "xattrs">): boolean {
  return growingWriterOf(entry, entry.xattrs.get(GROWING_XATTR)) !== undefined;
}

export function isFolder({ mode }: Pick<Entry, "mode">): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}

/** Adds a packed entry to the totals of a tree, or with the sign -1 takes it out. */
export function tally(
  totals: { files: number; bytes: number },
  entry: Uint8Array | null,
  sign: 1 | -1,
): void {
  const start = entry && startOf(entry);
  if (start === null || isFolder(start)) return;
  totals.files += sign;
  totals.bytes += sign * start.size;
}
