import { type AttributesRecord, packAttributes, unpackAttributes } from "./attributes.ts";
import { compareTimes, Malformed, Packer, type Time, Unpacker } from "./bytes.ts";
import { type Stored, unpackStored } from "./content.ts";
import { type Author, creatorOf, type NodeId } from "./id.ts";
import { isName, NAME_BYTES_MAX } from "./name.ts";
import type { Stamp } from "./stamp.ts";

/**
 * A directory entry: it gives a node a name, or, as a tombstone, says that the name was removed. A *place* is
 * one name (hard link) of a node. Moves leave a place with an edge in each directory that it has been in.
 */
export interface Edge {
  readonly name: string;
  readonly directory: boolean;
  /**
   * Grows by one with every move of this place. The edge with the highest (counter, author) wins; the others
   * are stale and stay hidden until they are trimmed.
   */
  readonly counter: number;
  /** When and by whom the edge was written. Its author breaks ties between equal counters. */
  readonly stamp: Stamp;
  readonly time: Time;
  /** Makes the edge a tombstone. */
  readonly removed?: Removed;
  /** The node's attributes. Only the edge that created the node has them. */
  readonly attributes?: AttributesRecord;
}

/**
 * A tombstone: the versions of a file that the remover of a name had seen. A version in neither list is
 * concurrent with the removal, and revives the file. So does a version that was left to other names, unless
 * the removers of all names had seen it. `versionsByRemoval` applies these rules.
 */
export interface Removed {
  /** The versions that were removed with the name. */
  readonly seen: readonly Stamp[];
  /** Losing versions that the remover left in place as conflict files. */
  readonly kept: readonly Stamp[];
  /** The file had other names at the time, so `seen` was left to those and not deleted. */
  readonly others: boolean;
  /** Set by a save by rename: the contents that moved into the file that this one was renamed over. */
  readonly saved?: Stored;
}

const REMOVED = 1;
const DIRECTORY = 2;
const MOVED = 4;
const ATTRIBUTES = 8;
/** The edge's time equals the attributes' ctime, as in every edge that creates a node. */
const ONE_TIME = 16;
/** Tombstones only: `Removed.others`. */
const OTHERS = 32;
/** Tombstones only: `Removed.saved` follows. */
const SAVED = 64;
export const COUNTER_MAX = 2 ** 48;
const STAMPS_MAX = 4096;

/** `flags[1] stamp [counter] name [seen kept [size descriptor]] [time] [attributes]` */
export function packEdge(edge: Edge, node: NodeId): Uint8Array {
  const creator = creatorOf(node);
  const { attributes, time } = edge;
  const oneTime = attributes !== undefined && compareTimes(attributes.ctime, time) === 0;
  const packer = new Packer().u8(
    (edge.removed ? REMOVED : 0) | (edge.directory ? DIRECTORY : 0) | (edge.counter === 1 ? 0 : MOVED) |
      (attributes ? ATTRIBUTES : 0) | (oneTime ? ONE_TIME : 0) | (edge.removed?.others ? OTHERS : 0) |
      (edge.removed?.saved ? SAVED : 0),
  ).stamp(edge.stamp, creator);
  if (edge.counter !== 1) packer.number(edge.counter);
  packer.text(edge.name);
  if (edge.removed) {
    packStamps(packer, edge.removed.seen, creator);
    packStamps(packer, edge.removed.kept, creator);
    const { saved } = edge.removed;
    if (saved) packer.number(saved.size).bytes(saved.descriptor);
  }
  if (!oneTime) packer.time(time);
  if (attributes) packAttributes(packer, attributes, creator);
  return packer.take();
}

/** Throws Malformed for bytes that packEdge would not have written. */
export function unpackEdge(bytes: Uint8Array, node: NodeId): Edge {
  const creator = creatorOf(node);
  const unpacker = new Unpacker(bytes);
  const flags = unpacker.u8();
  const oneTime = (flags & ONE_TIME) !== 0;
  const others = (flags & OTHERS) !== 0;
  const ofRemoved = flags & (OTHERS | SAVED);
  if (flags >= SAVED * 2 || oneTime && !(flags & ATTRIBUTES) || ofRemoved && !(flags & REMOVED)) {
    throw new Malformed("A flag of an edge is unknown");
  }
  const stamp = unpacker.stamp(creator);
  const counter = flags & MOVED ? unpacker.number(COUNTER_MAX) : 1;
  if (flags & MOVED && counter < 2) throw new Malformed("A counter is written that must be left out");
  const name = unpacker.text(NAME_BYTES_MAX);
  if (!isName(name)) throw new Malformed("A name is not valid in a directory");
  const removed = flags & REMOVED
    ? {
      seen: unpackStamps(unpacker, creator),
      kept: unpackStamps(unpacker, creator),
      others,
      ...flags & SAVED ? { saved: unpackStored(unpacker) } : {},
    }
    : undefined;
  const told = oneTime ? undefined : unpacker.time();
  const attributes = flags & ATTRIBUTES ? unpackAttributes(unpacker, creator) : undefined;
  unpacker.end();
  const time = told ?? (attributes as AttributesRecord).ctime;
  if (told && attributes && compareTimes(told, attributes.ctime) === 0) {
    throw new Malformed("A time is written that must be left out");
  }
  const directory = (flags & DIRECTORY) !== 0;
  if (attributes && (attributes.kind === "directory") !== directory) {
    throw new Malformed("An edge and its attributes disagree on what the node is");
  }
  return { name, directory, counter, stamp, time, removed, attributes };
}

function packStamps(packer: Packer, stamps: readonly Stamp[], creator: Author): void {
  packer.number(stamps.length);
  for (const stamp of stamps) packer.stamp(stamp, creator);
}

function unpackStamps(unpacker: Unpacker, creator: Author): Stamp[] {
  return Array.from({ length: unpacker.number(STAMPS_MAX) }, () => unpacker.stamp(creator));
}
