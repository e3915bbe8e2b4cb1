import { Buffer } from "node:buffer";
import { CHUNK_MIN, chunkIds, type IdOf, isSameId, List } from "../../../state/chunks/mod.ts";
import { compressChunk, expandChunk, freeFrame, type Pack } from "../format/mod.ts";
import type { Catalog, PackLocation } from "./catalog.ts";
import { FULL_BYTES, type OpenedPack } from "./objects.ts";
import { OpenPacks } from "./open_packs.ts";

/** A pack has at most this many chunks, so that its entry fits a part of the catalog. */
const CHUNKS_MAX = 32_768;

/** New packs join the catalog when they have this many chunks, which bounds the memory for them. */
const UNLISTED_MAX = 2 * CHUNKS_MAX;

/** A pack that has just passed 4 MiB gets 3 % of padding. Most compressed chunks are shorter than this, so their packs end below. */
const COMPRESSED_FULL_BYTES = FULL_BYTES - 32 * 1024;

export function keyOf(id: Uint8Array): string {
  return Buffer.from(id.buffer, id.byteOffset, id.length).toString("latin1");
}

export function idOfKey(key: string): Uint8Array {
  return Buffer.from(key, "latin1");
}

/** The entries of a list. None if the writer of a record has named a chunk as a list that is none. */
export function partsOf(
  list: Uint8Array,
  { size, depth }: { size: number; depth: number },
): ReturnType<List["parts"]> {
  try {
    return new List(list, size).parts(depth);
  } catch {
    return [];
  }
}

/** Chunks that wait to fill a pack. */
class Waiting {
  readonly chunks = new Map<string, Omit<PackLocation, "pack">>();
  buffer = new Uint8Array();
  bytes = 0;

  /** With `plainLength`, the bytes are a zstd frame. */
  add(key: string, bytes: Uint8Array, plainLength?: number): void {
    if (this.chunks.has(key)) return;
    const end = this.bytes + bytes.length;
    if (end > this.buffer.length) {
      this.buffer = new Uint8Array(this.buffer.buffer.transfer(Math.ceil(end * 1.5)));
    }
    this.buffer.set(bytes, this.bytes);
    this.chunks.set(key, { offset: this.bytes, length: bytes.length, plainLength });
    this.bytes = end;
  }

  get(key: string): Uint8Array | undefined {
    const location = this.chunks.get(key);
    return location &&
      expandChunk(
        this.buffer.slice(location.offset, location.offset + location.length),
        location.plainLength,
      );
  }

  moveTo(other: Waiting): void {
    for (const [key, { offset, length, plainLength }] of this.chunks) {
      other.add(key, this.buffer.subarray(offset, offset + length), plainLength);
    }
    this.clear();
  }

  clear(): void {
    this.chunks.clear();
    this.bytes = 0;
  }
}

/** The chunks of a volume in a vault: those of the catalog, and new ones. */
export class StoredChunks {
  readonly #open: OpenPacks;
  /** Lists and small files get packs of their own, since a replica without the other contents needs many of them. */
  readonly #small = new Waiting();
  readonly #large = new Waiting();
  /** A pack of lists stands for gigabytes of contents, so each list is in a second pack too. */
  readonly #spareLists = new Waiting();
  /** Packs that are in no part of the catalog yet, and their chunks. */
  readonly #unlisted: Pack[] = [];
  readonly #fresh = new Map<string, PackLocation>();
  /** The bytes of the packs that were written since the last `save`. */
  unsavedBytes = 0;
  /** The packs on which `has` has relied. */
  readonly used = new Set<string>();

  #idOf: IdOf | undefined;

  /** `chunkKey` gives the key of the ids, in hexadecimal. Without one, as before format 3, a changed pack loses all its chunks. */
  constructor(readonly catalog: Catalog, readonly chunkKey: () => string | undefined) {
    this.#open = new OpenPacks(catalog);
  }

  /** From now on, it fetches no pack ahead, and keeps more of them. */
  expectRandomAccess(): void {
    this.#open.isRandomAccess = true;
  }

  has(id: Uint8Array): boolean {
    const key = keyOf(id);
    if (this.#small.chunks.has(key) || this.#large.chunks.has(key)) return true;
    const [location] = this.placesOf(id);
    if (location) this.used.add(location.pack.name);
    return location !== undefined;
  }

  /** The packs with the chunk that are not known to be damaged, newest first. */
  placesOf(id: Uint8Array): PackLocation[] {
    const { damage } = this.catalog.objects;
    const fresh = this.#fresh.get(keyOf(id));
    const locations = fresh ? [fresh] : this.catalog.placesOf(id);
    return damage.size === 0 ? locations : locations.filter(({ pack }) => !damage.has(pack.name));
  }

  /** Undefined if the vault lacks it, or has it damaged. The bytes are valid until the next call. */
  async read(id: Uint8Array): Promise<Uint8Array | undefined> {
    const { damage } = this.catalog.objects;
    const changed = damage.size === 0
      ? []
      : this.catalog.placesOf(id).filter(({ pack }) => damage.get(pack.name) === "changed");
    for (const place of [...this.placesOf(id), ...changed]) {
      const chunk = this.chunkIn(await this.#open.read(place.pack), place, id);
      if (chunk) return chunk;
    }
    return this.#waiting(id);
  }

  /** The chunk at its place in a pack. Its id is a keyed hash, and so proves it even if the pack fails its authentication. */
  chunkIn(
    pack: OpenedPack | undefined,
    { offset, length, plainLength }: PackLocation,
    id: Uint8Array,
  ): Uint8Array | undefined {
    const chunk = pack && expandChunk(pack.bytes.subarray(offset, offset + length), plainLength);
    if (!chunk || pack.isAuthentic) return chunk;
    const key = this.chunkKey();
    if (key === undefined) return undefined;
    this.#idOf ??= chunkIds(Uint8Array.fromHex(key));
    return isSameId(this.#idOf(chunk), id) ? chunk : undefined;
  }

  /** Keeps a copy of the bytes until `flush`. */
  add(id: Uint8Array, bytes: Uint8Array): void {
    const waiting = bytes.length < CHUNK_MIN || looksLikeList(bytes) ? this.#small : this.#large;
    this.#addTo(waiting, id, bytes);
    if (looksLikeList(bytes)) this.addSpare(id, bytes);
  }

  /** Stores a list once more, in another pack. */
  addSpare(id: Uint8Array, list: Uint8Array): void {
    if (this.catalog.objects.hasSpares) this.#addTo(this.#spareLists, id, list);
  }

  /** Writes the packs that are full. The last of them may still be on its way. */
  async flush(): Promise<void> {
    const fullBytes = this.catalog.objects.compresses() ? COMPRESSED_FULL_BYTES : FULL_BYTES;
    for (const waiting of [this.#small, this.#large, this.#spareLists]) {
      if (waiting.bytes >= fullBytes || waiting.chunks.size >= CHUNKS_MAX) await this.#write(waiting);
    }
    if (this.#fresh.size >= UNLISTED_MAX) await this.#list();
  }

  /** Writes all waiting chunks, and lists the new packs in the catalog. */
  async save(): Promise<void> {
    if (this.#large.bytes > FULL_BYTES / 8) await this.#write(this.#large);
    this.#large.moveTo(this.#small);
    await this.#write(this.#small);
    await this.#write(this.#spareLists);
    await this.catalog.objects.written();
    await this.#list();
    this.unsavedBytes = 0;
  }

  #addTo(waiting: Waiting, id: Uint8Array, bytes: Uint8Array): void {
    const frame = this.catalog.objects.compresses() ? compressChunk(bytes) : undefined;
    waiting.add(keyOf(id), frame ?? bytes, frame && bytes.length);
    if (frame) freeFrame(frame);
  }

  #waiting(id: Uint8Array): Uint8Array | undefined {
    const key = keyOf(id);
    return this.#small.get(key) ?? this.#large.get(key);
  }

  async #write(waiting: Waiting): Promise<void> {
    if (waiting.chunks.size === 0) return;
    const ref = await this.catalog.objects.writeBehind(waiting.buffer.subarray(0, waiting.bytes));
    const pack = { number: Infinity, name: ref.name, ref };
    const chunks = Array.from(
      waiting.chunks,
      ([id, { offset, length, plainLength }]) => ({ id, pack, offset, length, plainLength }),
    );
    for (const chunk of chunks) this.#fresh.set(chunk.id, chunk);
    this.unsavedBytes += ref.bytes;
    this.#unlisted.push({ ref, chunks });
    waiting.clear();
  }

  async #list(): Promise<void> {
    await this.catalog.append(this.#unlisted.splice(0));
    this.#fresh.clear();
  }
}

/** Entries of 40 bytes that begin with a length of 8. A wrong guess costs only locality. */
function looksLikeList(bytes: Uint8Array): boolean {
  return bytes.length % 40 === 0 && (bytes[6] | bytes[7] | bytes[46] | bytes[47]) === 0;
}
