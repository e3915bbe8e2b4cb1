/** A file as a restore point has it. Nothing in it depends on the replica, so all writers pack one file to the same bytes. */
import type { Timestamp } from "../../../9p/mod.ts";
import { S } from "../../../9p/qid.ts";
import { Packer, Unpacker } from "../../../state/operation/mod.ts";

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
}

const packer = new Packer();

export function packEntry(entry: Entry): Uint8Array {
  packer.begin().u32(entry.mode).integer(entry.size).bytes(entry.content).time(entry.mtime)
    .text(entry.uid).text(entry.gid).integer(entry.rdev).text(entry.target).text(entry.link);
  for (const [name, value] of entry.xattrs) packer.text(name).bytes(value);
  return packer.packed().slice();
}

/** Throws EIO if the bytes end early. */
export function unpackEntry(bytes: Uint8Array): Entry {
  const from = new Unpacker(bytes);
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
  while (from.left > 0) entry.xattrs.set(from.text(), from.bytes() ?? new Uint8Array());
  return entry;
}

/** The first fields, which are all that counting and collecting need. */
export function startOf(bytes: Uint8Array): Pick<Entry, "mode" | "size" | "content"> {
  return readStart(new Unpacker(bytes));
}

function readStart(from: Unpacker): Pick<Entry, "mode" | "size" | "content"> {
  return { mode: from.u32(), size: from.integer(), content: from.bytes() };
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
