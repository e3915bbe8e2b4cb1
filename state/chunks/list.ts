import { ID_BYTES } from "./chunk_id.ts";
import { NineError } from "../../os/mod.ts";
import { DEPTH_MAX, type Descriptor, EMPTY } from "./descriptor.ts";

/**
 * A list chunk is a sequence of entries `length[8] id[32]`, little-endian. `length` is the number of content
 * bytes that the entry covers. An id of zeros marks a hole of that length.
 */
const ENTRY = 8 + ID_BYTES;
/**
 * Bounds on the entries of a list. Between them the ids decide where a list ends, so that a change leaves the
 * neighbouring lists unchanged.
 */
const LIST_MIN = 64;
const LIST_MAX = 4096;
/** An id ends a list with a probability of 1/1024. */
const END_MASK = 0x3ff;

const TWO32 = 0x1_0000_0000;

/** A decoded list chunk. */
export class List {
  /** Where each entry ends, counted from the start of the list. */
  readonly ends: Float64Array;
  readonly #bytes: Uint8Array;

  /** Takes ownership of `bytes`. Throws EIO unless they are a list that covers `size` bytes of content. */
  constructor(bytes: Uint8Array, size: number) {
    const count = bytes.length / ENTRY;
    if (!Number.isInteger(count) || count === 0 || count > LIST_MAX) {
      throw new NineError(
        "EIO",
        `${bytes.length} bytes are not a list of chunks, whose entries have ${ENTRY} bytes`,
      );
    }
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#bytes = bytes;
    this.ends = new Float64Array(count);
    let end = 0;
    for (let i = 0; i < count; i++) {
      end += view.getUint32(i * ENTRY, true) + view.getUint32(i * ENTRY + 4, true) * TWO32;
      this.ends[i] = end;
    }
    if (end !== size) {
      throw new NineError("EIO", `A chunk list describes ${end} bytes of content instead of ${size}`);
    }
  }

  get count(): number {
    return this.ends.length;
  }

  get byteLength(): number {
    return this.#bytes.length;
  }

  start(entry: number): number {
    return entry === 0 ? 0 : this.ends[entry - 1];
  }

  /** The id of an entry, a view; undefined for a hole. */
  id(entry: number): Uint8Array | undefined {
    const at = entry * ENTRY + 8;
    const id = this.#bytes.subarray(at, at + ID_BYTES);
    return isZero(id) ? undefined : id;
  }

  /** The entries that are not holes, as contents of their own. `depth` is this list's depth. */
  parts(depth: number): (Descriptor & { readonly id: Uint8Array })[] {
    const parts = [];
    for (let i = 0; i < this.count; i++) {
      const id = this.id(i);
      if (id) parts.push({ id: id.slice(), depth: depth - 1, size: this.ends[i] - this.start(i) });
    }
    return parts;
  }

  /** The entry that holds the byte at `offset`, which is less than the list's size. */
  at(offset: number): number {
    let low = 0;
    let high = this.ends.length - 1;
    while (low < high) {
      const middle = low + high >>> 1;
      if (this.ends[middle] > offset) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

/** A chunk or a list, and the number of content bytes that it covers. */
export interface ListEntry {
  readonly length: number;
  readonly id: Uint8Array;
}

export function encodeList(entries: readonly ListEntry[]): Uint8Array {
  const bytes = new Uint8Array(entries.length * ENTRY);
  const view = new DataView(bytes.buffer);
  for (const [i, { length, id }] of entries.entries()) {
    view.setBigUint64(i * ENTRY, BigInt(length), true);
    bytes.set(id, i * ENTRY + 8);
  }
  return bytes;
}

interface Level {
  bytes: Uint8Array;
  count: number;
  size: number;
}

/**
 * Builds a content's descriptor from its chunks and holes, in order. Holds at most one list per level in
 * memory.
 */
export class ListBuilder {
  readonly #put: (bytes: Uint8Array) => Uint8Array;
  readonly #levels: Level[] = [];
  #size = 0;

  /** `put` stores a list and returns its id. */
  constructor(put: (bytes: Uint8Array) => Uint8Array) {
    this.#put = put;
  }

  get size(): number {
    return this.#size;
  }

  /** Adds a chunk, or, without an id, a hole. */
  add(length: number, id: Uint8Array | undefined): void {
    this.#size += length;
    this.#add(0, length, id);
  }

  finish(): Descriptor {
    for (let depth = 0; depth < this.#levels.length; depth++) {
      const level = this.#levels[depth];
      if (level.count === 1 && depth === this.#levels.length - 1) {
        const id = level.bytes.slice(8, ENTRY);
        return { size: this.#size, depth, id: isZero(id) ? undefined : id };
      }
      if (level.count > 0) this.#end(depth);
    }
    return EMPTY;
  }

  #add(depth: number, length: number, id: Uint8Array | undefined): void {
    if (depth > DEPTH_MAX) {
      throw new NineError("EFBIG", `A content of ${this.#size} bytes needs too many lists`);
    }
    const level = this.#levels[depth] ??= { bytes: new Uint8Array(LIST_MIN * ENTRY), count: 0, size: 0 };
    const at = level.count * ENTRY;
    if (at === level.bytes.length) {
      const grown = new Uint8Array(at * 2);
      grown.set(level.bytes);
      level.bytes = grown;
    }
    const view = new DataView(level.bytes.buffer);
    view.setUint32(at, length % TWO32, true);
    view.setUint32(at + 4, Math.floor(length / TWO32), true);
    if (id !== undefined) level.bytes.set(id, at + 8);
    else level.bytes.fill(0, at + 8, at + ENTRY);
    level.count++;
    level.size += length;
    const isEnd = id !== undefined && ((id[0] | id[1] << 8) & END_MASK) === 0;
    if (level.count === LIST_MAX || (isEnd && level.count >= LIST_MIN)) this.#end(depth);
  }

  #end(depth: number): void {
    const level = this.#levels[depth];
    const id = this.#put(level.bytes.subarray(0, level.count * ENTRY));
    const { size } = level;
    level.count = level.size = 0;
    this.#add(depth + 1, size, id);
  }
}

function isZero(id: Uint8Array): boolean {
  for (let i = 0; i < ID_BYTES; i++) if (id[i] !== 0) return false;
  return true;
}
