import {
  type ChunkLocation,
  type ChunkSink,
  type ChunkStore,
  chunkSum,
  type GearTable,
} from "../chunks/mod.ts";
import { type LogReader, spoolPath } from "../log/mod.ts";
import type { Extents } from "../operation/mod.ts";
import { LOG } from "../guard/mod.ts";

/** A spool of this size becomes a pack if new chunks fill this fraction of the file's part of it. Otherwise they are copied. */
const ADOPTED_BYTES_MIN = 1024 * 1024;
const ADOPTED_PART_MIN = 7 / 8;

interface SpooledChunk {
  readonly id: Uint8Array;
  readonly offset: number;
  readonly length: number;
  readonly sum: number;
}

export interface NewChunksOptions {
  readonly store: ChunkStore;
  readonly log: LogReader;
  /** The file that is being cut. */
  readonly extents: Extents;
  /** Whether the disk has room to copy this many bytes. */
  hasRoom(bytes: number): boolean;
}

/**
 * The chunks that one version adds to the store. A chunk that lies in a spool of the log is not written again: the spool
 * becomes a pack. The index gets no row before `addToIndex`, so a version that fails leaves none.
 */
export class NewChunks implements ChunkSink {
  readonly gear: GearTable;
  readonly #options: NewChunksOptions;
  readonly #seen = new Set<string>();
  readonly #placed: { readonly id: Uint8Array; readonly place: ChunkLocation }[] = [];
  readonly #spooled = new Map<number, SpooledChunk[]>();

  /** How many bytes this file has in each spool that it may share with others. */
  readonly #shares = new Map<number, number>();

  constructor(options: NewChunksOptions) {
    this.#options = options;
    this.gear = options.store.gear;
  }

  put(bytes: Uint8Array, offset?: number): Uint8Array {
    const { store, extents } = this.#options;
    const id = store.idOf(bytes);
    const name = String.fromCharCode(...id);
    if (this.#seen.has(name) || store.has(id, bytes)) return id;
    this.#seen.add(name);
    const logged = offset === undefined ? undefined : extents.placeOf(offset, bytes.length);
    if (logged === undefined || logged.segment > 0) {
      this.#placed.push({ id, place: store.append(id, bytes) });
    } else {
      const chunks = this.#spooled.getOrInsert(logged.segment, []);
      chunks.push({ id, offset: logged.position, length: bytes.length, sum: chunkSum(id, bytes) });
    }
    return id;
  }

  /** Takes a chunk that was hashed on its way into a spool. It is read only if the store may have it already. */
  putSpooled(segment: number, chunk: SpooledChunk): void {
    const { store, log } = this.#options;
    const { id, offset, length } = chunk;
    this.#shares.set(segment, (this.#shares.get(segment) ?? 0) + length);
    const name = String.fromCharCode(...id);
    if (this.#seen.has(name)) return;
    this.#seen.add(name);
    if (store.index.find(id) !== undefined) {
      const bytes = new Uint8Array(length);
      log.read(segment, offset, bytes);
      // A damaged spool must not replace a stored chunk.
      if (store.has(id, bytes) || chunkSum(id, bytes) !== chunk.sum) return;
    }
    this.#spooled.getOrInsert(segment, []).push(chunk);
  }

  /** Moves the spooled chunks into packs, by adopting their spool or by copying them. */
  pack(): void {
    const { store, log } = this.#options;
    for (const [segment, chunks] of this.#spooled) {
      // Throws EIO if the spool is missing or cut short.
      log.read(segment, chunks.at(-1)!.offset + chunks.at(-1)!.length - 1, new Uint8Array(1));
      const pack = this.#adopt(segment, chunks);
      for (const { id, ...place } of chunks) {
        if (pack !== undefined) {
          this.#placed.push({ id, place: { pack, keyId: 0, ...place } });
          continue;
        }
        const bytes = new Uint8Array(place.length);
        log.read(segment, place.offset, bytes);
        this.#placed.push({ id, place: { ...store.append(id, bytes), sum: place.sum } });
      }
    }
  }

  /** Adds the chunks to the index. Call after `pack`. */
  addToIndex(): void {
    const { store } = this.#options;
    for (const { id, place } of this.#placed) {
      // Bytes that were never read here do not count as verified.
      if (this.#shares.size > 0) store.index.add(id, place);
      else store.enter(id, place);
    }
  }

  #adopt(segment: number, chunks: readonly SpooledChunk[]): number | undefined {
    const { store, hasRoom } = this.#options;
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    const isWorthIt = (size: number) =>
      size >= ADOPTED_BYTES_MIN && bytes >= (this.#shares.get(segment) ?? size) * ADOPTED_PART_MIN ||
      !hasRoom(bytes);
    return store.packs.adopt(spoolPath(LOG, segment), isWorthIt);
  }
}
