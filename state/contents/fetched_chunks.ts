import type { ChunkLocation } from "../chunks/mod.ts";
import type { ContentWriter } from "./content_writer.ts";

/** Fetched chunks are indexed after this many bytes, unless a transaction indexes them sooner. */
const PENDING_BYTES = 64 * 1024 * 1024;

interface Fetched {
  readonly id: Uint8Array;
  readonly place: ChunkLocation;
}

/**
 * Stores chunks that are fetched from other replicas. Their bytes go into a pack at once, but their rows are
 * written only once the bytes are durable. Garbage collection spares chunks that arrive before the contents
 * that use them.
 */
export class FetchedChunks {
  readonly #contents: ContentWriter;
  /** Writes rows in a transaction of its own, and syncs it if `isDurable`. */
  readonly #write: (rows: readonly Fetched[], isDurable: boolean) => void;
  readonly #pending = new Map<string, Fetched>();
  #pendingBytes = 0;
  /** Fetched chunks that no row may refer to yet, each with the exchanges that rely on it. */
  readonly #spared = new Map<string, { readonly id: Uint8Array; readonly by: Set<object> }>();

  constructor(
    contents: ContentWriter,
    write: (rows: readonly Fetched[], isDurable: boolean) => void,
  ) {
    this.#contents = contents;
    this.#write = write;
  }

  /**
   * Stores a chunk, or returns false if the bytes do not match the id. `by` is the exchange that relies on
   * the chunk, or undefined if a row already refers to it.
   */
  put(id: Uint8Array, bytes: Uint8Array, by: object | undefined): boolean {
    const { store } = this.#contents;
    const name = id.toHex();
    if (store.idOf(bytes).toHex() !== name) return false;
    if (by) this.spare(id, by);
    if (this.#pending.has(name)) return true;
    this.#contents.admitFetched(bytes.length);
    const location = store.append(id, bytes);
    this.#pending.set(name, { id: id.slice(), place: location });
    this.#pendingBytes += bytes.length;
    if (this.#pendingBytes >= PENDING_BYTES) this.flush();
    return true;
  }

  /** Whether a chunk is stored but not indexed yet. */
  isPending(id: Uint8Array): boolean {
    return this.#pending.has(id.toHex());
  }

  /** The bytes of a chunk that is not indexed yet. */
  pending(id: Uint8Array): Uint8Array | undefined {
    const location = this.#pending.get(id.toHex())?.place;
    if (location === undefined) return undefined;
    const bytes = new Uint8Array(location.length);
    this.#contents.store.packs.read(location.pack, location.offset, bytes);
    return bytes;
  }

  /** Protects a chunk from garbage collection until the exchange `by` is released. */
  spare(id: Uint8Array, by: object): void {
    this.#spared.getOrInsertComputed(id.toHex(), () => ({ id: id.slice(), by: new Set() })).by.add(by);
  }

  /**
   * Indexes the pending chunks durably. A client's write on top of them is durable in the operation log, and
   * could not be settled without them.
   */
  flush(): void {
    this.#addToIndex(true);
  }

  /**
   * Like `flush`, but without a sync. The caller must sync the database before a client can write on top of
   * the chunks.
   */
  flushWithoutSync(): void {
    this.#addToIndex(false);
  }

  #addToIndex(isDurable: boolean): void {
    if (this.#pending.size === 0) return;
    this.#contents.store.packs.syncBlocking();
    this.#write([...this.#pending.values()], isDurable);
    this.#pending.clear();
    this.#pendingBytes = 0;
  }

  /**
   * Stops sparing the chunks of an exchange. The rows that refer to them are committed by now, or never will
   * be.
   */
  release(by: object): void {
    for (const [name, spared] of this.#spared) {
      if (spared.by.delete(by) && spared.by.size === 0) this.#spared.delete(name);
    }
  }

  *spared(): Generator<Uint8Array> {
    for (const { id } of this.#spared.values()) yield id;
  }
}
