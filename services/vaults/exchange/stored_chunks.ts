import { Buffer } from "node:buffer";
import { concatenate } from "../../../lib/concatenate.ts";
import { type Pack, packCatalog, unpackCatalog } from "../format/mod.ts";
import type { Ref } from "../head/mod.ts";
import { FULL_BYTES, type Objects } from "./objects.ts";

/** How many opened packs stay in memory. */
const OPEN_MAX = 8;
/** A pack has at most this many chunks, so that its entry fits a part of the catalog. */
const CHUNKS_MAX = 32_768;
/** The last part of the catalog is written again with the new packs while it is smaller than this. */
const TAIL_BYTES = 128 * 1024;

interface Place {
  readonly pack: Pack;
  readonly offset: number;
  readonly length: number;
}

export function keyOf(id: Uint8Array): string {
  return Buffer.from(id.buffer, id.byteOffset, id.length).toString("latin1");
}

/** The chunks of a volume in a vault: the catalog in memory, and new chunks until they fill a pack. */
export class StoredChunks {
  readonly #objects: Objects;
  #parts: { readonly ref: Ref; readonly packs: readonly Pack[] }[] = [];
  /** Packs that are in no part of the catalog yet. */
  #unlisted: Pack[] = [];
  readonly #places = new Map<string, Place>();
  readonly #waiting = new Map<string, Uint8Array>();
  #waitingBytes = 0;
  readonly #open = new Map<Pack, Uint8Array>();
  /** The bytes of the packs that were written since the last `save`. */
  unsavedBytes = 0;

  private constructor(objects: Objects) {
    this.#objects = objects;
  }

  /** The chunks of a damaged part of the catalog are unknown from then on. */
  static async load(objects: Objects, catalog: readonly Ref[]): Promise<StoredChunks> {
    const chunks = new StoredChunks(objects);
    for (const ref of catalog) {
      const packs = unpackCatalog(await objects.readCached(ref) ?? new Uint8Array());
      chunks.#parts.push({ ref, packs });
      for (const pack of packs) chunks.#enter(pack);
    }
    return chunks;
  }

  get packs(): Pack[] {
    return [...this.#parts.flatMap(({ packs }) => packs), ...this.#unlisted];
  }

  has(key: string): boolean {
    return this.#waiting.has(key) || this.packOf(key) !== undefined;
  }

  /** The newest pack with the chunk, unless that is known to be damaged. */
  packOf(key: string): Pack | undefined {
    const pack = this.#places.get(key)?.pack;
    return pack && !this.#objects.damage.has(pack.ref.name) ? pack : undefined;
  }

  /** Undefined if the vault lacks it, or its pack is damaged. */
  async read(key: string): Promise<Uint8Array | undefined> {
    const place = this.#places.get(key);
    if (place === undefined) return this.#waiting.get(key);
    const { pack, offset, length } = place;
    const bytes = this.#open.get(pack) ?? await this.#objects.read(pack.ref);
    if (bytes === undefined) return undefined;
    this.#open.delete(pack);
    this.#open.set(pack, bytes);
    if (this.#open.size > OPEN_MAX) this.#open.delete(this.#open.keys().next().value!);
    return bytes.subarray(offset, offset + length);
  }

  /** Keeps the bytes until `flush`. */
  add(key: string, bytes: Uint8Array): void {
    this.#waiting.set(key, bytes);
    this.#waitingBytes += bytes.length;
  }

  /** Writes a pack if one is full, or with `all` if any chunk waits. */
  async flush(all = false): Promise<void> {
    const isFull = this.#waitingBytes >= FULL_BYTES || this.#waiting.size >= CHUNKS_MAX;
    if (this.#waiting.size === 0 || !all && !isFull) return;
    const chunks = Array.from(this.#waiting, ([id, { length }]) => ({ id, length }));
    const pack = { ref: await this.#objects.write(concatenate([...this.#waiting.values()])), chunks };
    this.#waiting.clear();
    this.#waitingBytes = 0;
    this.unsavedBytes += pack.ref.bytes;
    this.#unlisted.push(pack);
    this.#enter(pack);
  }

  /** Takes packs out of the catalog, which the next `save` writes anew. */
  keepOnly(isKept: (pack: Pack) => boolean): void {
    this.#unlisted = this.packs.filter(isKept);
    this.#parts = [];
    this.#places.clear();
    for (const pack of this.#unlisted) this.#enter(pack);
  }

  /** Writes the waiting chunks and the changed parts of the catalog, and returns all parts. */
  async save(): Promise<Ref[]> {
    await this.flush(true);
    const tail = this.#parts.at(-1);
    // A damaged part stays, so that the damage is noticed until a checkpoint has repaired it.
    if (this.#unlisted.length > 0 && tail && tail.ref.bytes < TAIL_BYTES && tail.packs.length > 0) {
      this.#unlisted.unshift(...this.#parts.pop()!.packs);
    }
    while (this.#unlisted.length > 0) {
      let entries = 0;
      const end = this.#unlisted.findIndex(({ chunks }) => (entries += 2 + chunks.length) > 3 * CHUNKS_MAX);
      const packs = this.#unlisted.splice(0, end < 0 ? Infinity : Math.max(1, end));
      this.#parts.push({ ref: await this.#objects.write(packCatalog(packs), { isCached: true }), packs });
    }
    this.unsavedBytes = 0;
    return this.#parts.map(({ ref }) => ref);
  }

  #enter(pack: Pack): void {
    let offset = 0;
    for (const { id, length } of pack.chunks) {
      this.#places.set(id, { pack, offset, length });
      offset += length;
    }
  }
}
