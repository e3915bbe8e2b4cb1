import { Buffer } from "node:buffer";
import { CHUNK_MAX, CHUNK_MIN, type GearTable, gearTable } from "./cut.ts";
import { VerifiedChunks } from "./verified_chunks.ts";
import { chunkIds, chunkSum, type IdOf } from "./chunk_id.ts";
import { type ChunkIndex, type ChunkLocation, isExternal } from "./chunk_index.ts";
import { Cutter } from "./cutter.ts";
import type { Descriptor } from "./descriptor.ts";
import { ListBuilder } from "./list.ts";
import type { PackWriter } from "./packs.ts";

/** Takes the chunks of a content that is being cut. */
export interface ChunkSink {
  readonly gear: GearTable;
  /** Returns the chunk's id. `offset` is the chunk's position in the content; a list has none. */
  put(bytes: Uint8Array, offset?: number): Uint8Array;
}

/**
 * Writes chunks to pack files. A chunk's id is a keyed hash of its bytes, so files and versions that have
 * equal chunks share them. Only one isolate may write.
 */
export class ChunkStore implements ChunkSink {
  readonly packs: PackWriter;
  readonly index: ChunkIndex;
  readonly idOf: IdOf;
  readonly gear: GearTable;
  readonly checked = new VerifiedChunks();
  #scratch = new Uint8Array(0);

  /** `key` is the volume's key, 32 bytes. */
  constructor({ packs, index, key }: { packs: PackWriter; index: ChunkIndex; key: Uint8Array }) {
    this.packs = packs;
    this.index = index;
    this.idOf = chunkIds(key);
    this.gear = gearTable(key);
  }

  /**
   * Stores a chunk unless it is already stored, and returns its id. A stored chunk is verified before it is
   * reused. If it is damaged it is stored again, which repairs every file that uses it.
   */
  put(bytes: Uint8Array): Uint8Array {
    const id = this.idOf(bytes);
    if (!this.has(id, bytes)) this.enter(id, this.append(id, bytes));
    return id;
  }

  /** Whether the chunk with these bytes is stored and undamaged. */
  has(id: Uint8Array, bytes: Uint8Array): boolean {
    const known = this.index.find(id);
    return known !== undefined && this.#isIntact(known, bytes);
  }

  /** Adds a chunk that was just written to the index. */
  enter(id: Uint8Array, location: ChunkLocation): void {
    this.index.add(id, location);
    this.checked.add(location);
  }

  /** Writes bytes that are known to have this id, without updating the index. */
  append(id: Uint8Array, bytes: Uint8Array): ChunkLocation {
    const { pack, offset } = this.packs.append(bytes);
    return { pack, offset, length: bytes.length, keyId: 0, sum: chunkSum(id, bytes) };
  }

  /** Begins a content of any size: call `write` on the result for each piece, and then `finish`. */
  content(): ContentBuilder {
    return new ContentBuilder(this);
  }

  /** Stores a content that is wholly in memory. */
  putContent(bytes: Uint8Array): Descriptor {
    // Too short to be cut or to be a hole. The builder would give the same result at a much higher cost.
    if (bytes.length > 0 && bytes.length <= CHUNK_MIN) {
      return { size: bytes.length, depth: 0, id: this.put(bytes) };
    }
    const builder = this.content();
    builder.write(bytes);
    return builder.finish();
  }

  /** Whether the pack really has these bytes at this location, so that a new version can rely on them. */
  #isIntact(location: ChunkLocation, bytes: Uint8Array): boolean {
    if (location.length !== bytes.length || location.keyId !== 0) return false;
    // A new version must not rely on a thin folder's file, which may be removed next, as by `mv` into a mount.
    if (isExternal(location)) return false;
    if (this.checked.has(location)) return true;
    if (this.#scratch.length === 0) this.#scratch = new Uint8Array(CHUNK_MAX);
    const found = this.#scratch.subarray(0, bytes.length);
    try {
      this.packs.read(location.pack, location.offset, found);
    } catch {
      // The caller stores the chunk again, which repairs an unreadable one.
      return false;
    }
    if (Buffer.compare(found, bytes) !== 0) return false;
    this.checked.add(location);
    return true;
  }
}

/** Receives a content's bytes in order, and returns its descriptor. */
export class ContentBuilder {
  readonly #lists: ListBuilder;
  readonly #cutter: Cutter;

  constructor(store: ChunkSink) {
    const lists = this.#lists = new ListBuilder((bytes) => store.put(bytes));
    this.#cutter = new Cutter(store.gear, {
      data: (bytes) => lists.add(bytes.length, store.put(bytes, lists.size)),
      hole: (length) => lists.add(length, undefined),
    });
  }

  write(bytes: Uint8Array): void {
    this.#cutter.write(bytes);
  }

  /** Adds a chunk that is stored already, or without an id a hole. Not to be mixed with `write` and `zeros`. */
  add(length: number, id: Uint8Array | undefined): void {
    this.#lists.add(length, id);
  }

  /** Equivalent to writing `count` zeros, in constant time. */
  zeros(count: number): void {
    this.#cutter.zeros(count);
  }

  /** Stores the remaining bytes, and returns the descriptor by which the content is read. Call it once. */
  finish(): Descriptor {
    this.#cutter.finish();
    return this.#lists.finish();
  }
}
