import { Malformed, Packer, type Time, Unpacker } from "./bytes.ts";
import { creatorOf, type NodeId } from "./id.ts";
import { compareBytes, compareStamps, type Stamp, versionId } from "./stamp.ts";

/** A file's contents by reference: the tree stores their size and address, never the bytes. */
export interface Content {
  /** Bytes, below 2^53. */
  readonly size: number;
  /** The address in the chunk store: at most 128 bytes, opaque to the tree. Empty for an empty file. */
  readonly descriptor: Uint8Array;
  readonly mtime: Time;
  /** Whether this version may be merged as text. Decided once, when it is written (`merge_rules.ts`). */
  readonly text: boolean;
}

/** An ancestor of a text that other replicas may have: a possible base for a three-way merge. */
export interface Base {
  /** The ancestor's version, or the several versions that it was merged from. */
  readonly stamps: readonly Stamp[];
  readonly size: number;
  readonly descriptor: Uint8Array;
}

/** One version of a file's content. */
export interface Version extends Content {
  readonly stamp: Stamp;
  /** For a text only: its ancestors, newest first. None if it was written into an empty file. */
  readonly bases?: readonly Base[];
}

/** Compares descriptors: within one volume, equal contents have equal descriptors. */
export function isSameContent(a: Stored, b: Stored): boolean {
  return a.size === b.size && (a.size === 0 || compareBytes(a.descriptor, b.descriptor) === 0);
}

/** The size and address of stored bytes. */
export type Stored = Pick<Content, "size" | "descriptor">;

export const DESCRIPTOR_BYTES_MAX = 128;
const TEXT = 1;
const BASES = 2;
/** How many ancestors a version remembers, and so how far back a merge can find a common base. */
const BASES_MAX = 4;
const BASE_STAMPS_MAX = 16;

/** `flags[1] stamp size mtime [count (count stamps… size descriptor)…] descriptor` */
export function packVersion(
  { stamp, size, mtime, descriptor, text, bases = [] }: Version,
  node: NodeId,
): Uint8Array {
  const creator = creatorOf(node);
  const packer = new Packer().u8((text ? TEXT : 0) | (bases.length > 0 ? BASES : 0)).stamp(stamp, creator)
    .number(size)
    .time(
      mtime,
    );
  if (bases.length > 0) packer.number(bases.length);
  for (const base of bases) {
    packer.number(base.stamps.length);
    for (const each of base.stamps) packer.stamp(each, creator);
    packer.number(base.size).bytes(base.descriptor);
  }
  return packer.raw(descriptor).take();
}

/** Throws Malformed for bytes that packVersion would not have written. */
export function unpackVersion(bytes: Uint8Array, node: NodeId): Version {
  const unpacker = new Unpacker(bytes);
  const flags = unpacker.u8();
  if (flags > (TEXT | BASES) || flags === BASES) throw new Malformed("A flag of a content is unknown");
  const stamp = unpacker.stamp(creatorOf(node));
  const size = unpacker.number(Number.MAX_SAFE_INTEGER);
  const mtime = unpacker.time();
  const count = flags & BASES ? unpacker.number(BASES_MAX) : 0;
  const bases = Array.from({ length: count }, () => unpackBase(unpacker, node));
  if (flags & BASES && count === 0) throw new Malformed("A content tells that it was made from nothing");
  const descriptor = unpacker.rest();
  if (descriptor.length > DESCRIPTOR_BYTES_MAX) {
    throw new Malformed(`A descriptor has ${descriptor.length} bytes, and at most ${DESCRIPTOR_BYTES_MAX}`);
  }
  const version = { size, descriptor, mtime, text: (flags & TEXT) !== 0, stamp };
  return count > 0 ? { ...version, bases } : version;
}

function unpackBase(unpacker: Unpacker, node: NodeId): Base {
  const count = unpacker.number(BASE_STAMPS_MAX);
  if (count === 0) throw new Malformed("A content was made from a missing version");
  const stamps = Array.from({ length: count }, () => unpacker.stamp(creatorOf(node)));
  return { stamps, ...unpackStored(unpacker) };
}

export function unpackStored(unpacker: Unpacker): Stored {
  return {
    size: unpacker.number(Number.MAX_SAFE_INTEGER),
    descriptor: unpacker.bytes(DESCRIPTOR_BYTES_MAX),
  };
}

/**
 * The ancestors of a text that overwrites `versions`. `shown` is the content that those versions show
 * together.
 */
export function basesAfter(versions: readonly Version[], shown: Pick<Base, "size" | "descriptor">): Base[] {
  const older = new Map<string, Base>();
  for (const { bases = [] } of versions) {
    for (const base of bases) older.set(base.stamps.map(versionId).sort().join(), base);
  }
  const before = [...older.values()].sort((a, b) => compareBases(b, a));
  if (versions.length > BASE_STAMPS_MAX) return before.slice(0, BASES_MAX);
  const { size, descriptor } = shown;
  const newest = { stamps: versions.map(({ stamp }) => stamp), size, descriptor };
  return [newest, ...before].slice(0, BASES_MAX);
}

/**
 * The base for merging `sides`: their newest common ancestor. Undefined means that the base is the empty
 * file, and `nothing` that the sides remember no common ancestor.
 */
export function baseOf(sides: readonly Version[]): Base | "nothing" | undefined {
  if (sides.some(({ bases = [] }) => bases.length === 0)) return undefined;
  const within = sides.map(({ bases = [] }) => new Set(bases.flatMap(({ stamps }) => stamps.map(versionId))));
  const common = sides.flatMap(({ bases = [] }) => bases).filter(({ stamps }) =>
    within.every((ids) => stamps.every((stamp) => ids.has(versionId(stamp))))
  );
  return common.length === 0 ? "nothing" : common.reduce((a, b) => compareBases(a, b) >= 0 ? a : b);
}

/** Orders by the newest version in a base, then by the number of versions. */
function compareBases(a: Base, b: Base): number {
  const newest = ({ stamps }: Base) => stamps.reduce((x, y) => compareStamps(x, y) >= 0 ? x : y);
  return compareStamps(newest(a), newest(b)) || a.stamps.length - b.stamps.length ||
    compareBytes(a.descriptor, b.descriptor) || a.size - b.size;
}
