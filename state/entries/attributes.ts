import { compareTimes, Malformed, Packer, type Time, type Unpacker } from "./bytes.ts";
import type { Author } from "./id.ts";
import { compareBytes, compareStamps, type Stamp } from "./stamp.ts";

/** A node's type, which never changes. */
export type Kind = "file" | "directory" | "symlink" | "fifo" | "character" | "block" | "socket";
const KINDS: readonly Kind[] = ["file", "directory", "symlink", "fifo", "character", "block", "socket"];

/** A node's metadata, without its names and contents. */
export interface Attributes {
  readonly kind: Kind;
  /** Permission bits with setuid, setgid and sticky: 12 bits. */
  readonly mode: number;
  /** Principals: `alice`, `uid:1000`. At most 255 bytes each. */
  readonly uid: string;
  readonly gid: string;
  readonly atime: Time;
  readonly mtime: Time;
  /** When any attribute was last set. */
  readonly ctime: Time;
  /** Of a symlink only: at most 4,095 bytes. */
  readonly target: string;
  /** Of a device only: major and minor as one number, as Linux packs them. */
  readonly rdev: number;
}

/**
 * Each group is a last-writer-wins register of its own, so concurrent changes of different groups all
 * survive.
 */
const ATTRIBUTE_GROUPS = ["mode", "uid", "gid", "atime", "mtime"] as const;
export type AttributeGroup = typeof ATTRIBUTE_GROUPS[number];

/** Attributes as an entry stores them: with the stamp of each group's last write. */
export interface AttributesRecord extends Attributes {
  /** When the entry was written. `ctime` belongs to this stamp. */
  readonly stamp: Stamp;
  readonly stamps: Readonly<Record<AttributeGroup, Stamp>>;
}

export const PRINCIPAL_BYTES_MAX = 255;
export const TARGET_BYTES_MAX = 4095;
const RDEV_MAX = 2 ** 48;
/**
 * The entry's second byte has one bit for each group with a stamp of its own, and then this bit: atime and
 * mtime equal ctime.
 */
const ONE_TIME = 1 << ATTRIBUTE_GROUPS.length;

/** A new node's attributes: every group has the stamp of the creation. */
export function newAttributes(attributes: Attributes, stamp: Stamp): AttributesRecord {
  return {
    ...attributes,
    stamp,
    stamps: { mode: stamp, uid: stamp, gid: stamp, atime: stamp, mtime: stamp },
  };
}

/**
 * `kind[1] flags[1] stamp stamps… mode uid gid ctime [atime mtime] [target | rdev]`. A group's stamp is left
 * out where it equals the entry's.
 */
export function packAttributes(
  packer: Packer,
  record: AttributesRecord,
  creator: Author,
): void {
  const { stamp, stamps, kind, ctime, atime, mtime } = record;
  const oneTime = compareTimes(ctime, atime) === 0 && compareTimes(ctime, mtime) === 0;
  let flags = oneTime ? ONE_TIME : 0;
  ATTRIBUTE_GROUPS.forEach((group, i) => {
    if (compareStamps(stamps[group], stamp) !== 0) flags |= 1 << i;
  });
  packer.u8(KINDS.indexOf(kind)).u8(flags);
  packer.stamp(stamp, creator);
  ATTRIBUTE_GROUPS.forEach((group, i) => {
    if (flags & (1 << i)) packer.stamp(stamps[group], creator);
  });
  packer.number(record.mode).text(record.uid).text(record.gid).time(ctime);
  if (!oneTime) packer.time(atime).time(mtime);
  if (kind === "symlink") packer.text(record.target);
  if (kind === "character" || kind === "block") packer.number(record.rdev);
}

export function unpackAttributes(unpacker: Unpacker, creator: Author): AttributesRecord {
  const kind = KINDS[unpacker.u8()];
  if (kind === undefined) throw new Malformed("A kind of node is unknown");
  const flags = unpacker.u8();
  if (flags >= ONE_TIME * 2) throw new Malformed("A flag of attributes is unknown");
  const stamp = unpacker.stamp(creator);
  const stamps = {} as Record<AttributeGroup, Stamp>;
  ATTRIBUTE_GROUPS.forEach((group, i) => {
    stamps[group] = flags & (1 << i) ? unpacker.stamp(creator) : stamp;
  });
  const mode = unpacker.number(0o7777);
  const uid = unpacker.text(PRINCIPAL_BYTES_MAX);
  const gid = unpacker.text(PRINCIPAL_BYTES_MAX);
  const ctime = unpacker.time();
  const atime = flags & ONE_TIME ? ctime : unpacker.time();
  const mtime = flags & ONE_TIME ? ctime : unpacker.time();
  const target = kind === "symlink" ? unpacker.text(TARGET_BYTES_MAX) : "";
  const rdev = kind === "character" || kind === "block" ? unpacker.number(RDEV_MAX) : 0;
  return { kind, mode, uid, gid, atime, mtime, ctime, target, rdev, stamp, stamps };
}

/**
 * Merges a node's attribute entries: in each group the last writer wins. Kind, target and device never
 * change, and come from the oldest entry.
 *
 *     A: chmod 600 f
 *     B: chown bob f
 *     Both show: f with mode 600 and owner bob
 */
export function mergeAttributes(records: readonly AttributesRecord[]): AttributesRecord | undefined {
  if (records.length < 2) return records[0];
  const sorted = [...records].sort((a, b) => compareStamps(a.stamp, b.stamp) || compareRecords(a, b));
  const newest = sorted[sorted.length - 1];
  const { kind, target, rdev } = sorted[0];
  const merged: Record<string, unknown> = {};
  const stamps = {} as Record<AttributeGroup, Stamp>;
  for (const group of ATTRIBUTE_GROUPS) {
    let best = sorted[0];
    for (const record of sorted) {
      if (compareStamps(record.stamps[group], best.stamps[group]) >= 0) best = record;
    }
    merged[group] = best[group];
    stamps[group] = best.stamps[group];
  }
  return { ...newest, ...merged, kind, target, rdev, stamps };
}

/**
 * Orders two entries with the same stamp. Only a faulty replica writes them, but the others must still
 * converge.
 */
function compareRecords(a: AttributesRecord, b: AttributesRecord): number {
  return compareBytes(packed(a), packed(b));
}

function packed(record: AttributesRecord): Uint8Array {
  const packer = new Packer();
  packAttributes(packer, record, record.stamp.author);
  return packer.take();
}
