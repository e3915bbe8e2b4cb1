import { VerifiedChunks } from "./verified_chunks.ts";
import { Errno, errnoOf, ignoreErrnoSync, NineError, reasonOf } from "../../os/mod.ts";
import { chunkIds, chunkSum, type IdOf, isSameId } from "./chunk_id.ts";
import { type ChunkIndex, type ChunkLocation, isExternal } from "./chunk_index.ts";
import { CHUNK_MAX } from "./cut.ts";
import type { Descriptor } from "./descriptor.ts";
import { List } from "./list.ts";
import type { Packs } from "./packs.ts";
import { PackWindows } from "./pack_windows.ts";

/** The size of the cache of decoded lists, in bytes of their chunks. */
const LISTS_BYTES = 8 << 20;
/** The most lists of one content that are remembered as visited. Each covers at least some megabytes. */
const ENTERED_MAX = 65_536;

export interface ChunkReaderOptions {
  readonly packs: Packs;
  readonly index: Pick<ChunkIndex, "find" | "isAbsent">;
  /** The volume's key, 32 bytes. */
  readonly key: Uint8Array;
  readonly checked?: VerifiedChunks;
  /** Called when a chunk is found damaged, or missing for no known reason, before the read throws. */
  onDamaged?(): void;
  /** Reads and verifies the chunks that are in thin folders. Without it, reading one throws EIO. */
  readonly external?: { read(id: Uint8Array, location: ChunkLocation, into: Uint8Array): void };
}

/** A list, with the locations of those of its chunks that were looked up so far. */
export interface KnownList {
  readonly list: List;
  readonly places: (ChunkLocation | undefined)[];
}

/**
 * Reads stored contents from pack files, and verifies their chunks.
 *
 * A small content is one chunk. A larger one is a tree, whose inner chunks are *lists* of the ids and lengths
 * of their children. The index maps each id to its location in a pack. Any isolate may have a reader, and
 * every call is synchronous.
 */
export class ChunkReader {
  readonly packs: Packs;
  readonly checked: VerifiedChunks;
  readonly windows: PackWindows;
  readonly #index: Pick<ChunkIndex, "find" | "isAbsent">;
  readonly #idOf: IdOf;
  readonly #onDamaged: (() => void) | undefined;
  readonly #external: ChunkReaderOptions["external"];
  /** Cached lists by id, least recently used first. */
  readonly #lists = new Map<string, KnownList>();
  #listsBytes = 0;
  #scratch = new Uint8Array(0);
  /** Incremented whenever cached locations may be stale. */
  generation = 0;

  constructor(
    { packs, index, key, checked = new VerifiedChunks(), onDamaged, external }: ChunkReaderOptions,
  ) {
    this.#external = external;
    this.#onDamaged = onDamaged;
    this.packs = packs;
    this.windows = new PackWindows(packs);
    this.checked = checked;
    this.#index = index;
    this.#idOf = chunkIds(key);
  }

  /** Opens a content for repeated reads, which cache the locations of its chunks. */
  open(descriptor: Descriptor): Content {
    return new Content(this, descriptor);
  }

  /** Fills `into` from `offset` on. Returns the number of bytes read. */
  read(descriptor: Descriptor, offset: number, into: Uint8Array): number {
    return this.open(descriptor).read(offset, into);
  }

  /** Reads and verifies a whole chunk into a new array. `anew` verifies it even if it was verified before. */
  chunk(id: Uint8Array, anew = false): Uint8Array {
    const location = this.place(id);
    const bytes = new Uint8Array(location.length);
    if (isExternal(location)) return this.#readExternal(id, location, bytes);
    this.packs.read(location.pack, location.offset, bytes);
    if (anew || !this.checked.has(location)) this.#checkId(id, location, bytes);
    return bytes;
  }

  /**
   * The ids of all chunks of a content, each list before its entries, for marking live chunks. An id may be
   * yielded several times, but a list that was already visited is not entered again.
   */
  *ids(descriptor: Descriptor, entered = new Set<string>()): Generator<Uint8Array> {
    const { id, depth, size } = descriptor;
    if (id === undefined) return;
    yield id;
    // The entries of an absent list are unknown.
    if (depth === 0 || this.isAbsent(id)) return;
    // Eight lists crafted by a peer can reach one chunk by 2^96 paths.
    const name = `${depth} ${size} ${id.toHex()}`;
    if (entered.has(name)) return;
    if (entered.size >= ENTERED_MAX) entered.clear();
    entered.add(name);
    const list = this.#listOf(id, size);
    for (let i = 0; list !== undefined && i < list.count; i++) {
      yield* this.ids({ id: list.id(i), depth: depth - 1, size: list.ends[i] - list.start(i) }, entered);
    }
  }

  /**
   * Undefined if the chunk is undamaged but not a valid list: it then has no entries. Throws if it is
   * damaged.
   */
  #listOf(id: Uint8Array, size: number): List | undefined {
    try {
      return this.list(id, size).list;
    } catch {
      // The read may have failed only once. Only the bytes can prove that there are no entries to keep alive.
      const bytes = this.chunk(id);
      return ignoreErrnoSync(["EIO"], () => new List(bytes, size));
    }
  }

  /** Whether a chunk is missing for a known reason (`ChunkIndex.isAbsent`). */
  isAbsent(id: Uint8Array): boolean {
    return this.#index.find(id) === undefined && this.#index.isAbsent?.(id) === true;
  }

  /**
   * Whether a content was garbage-collected: it is neither stored nor absent. A volume without other replicas
   * collects the contents of removed files.
   */
  isCollected({ id }: Descriptor): boolean {
    return id !== undefined && this.#index.find(id) === undefined && !this.isAbsent(id);
  }

  /**
   * The missing chunks that the bytes `start`…`end` of a content need, each as a descriptor. A missing list
   * is yielded without its entries, which are unknown. `withLists` adds the missing lists outside the range.
   * Throws if a list is unreadable for another reason than damage, such as EMFILE.
   */
  *lacking(
    { id, depth, size }: Descriptor,
    start = 0,
    end = size,
    withLists = false,
    seen = new Set<string>(),
  ): Generator<Descriptor & { readonly id: Uint8Array }> {
    const isWanted = start < size && end > 0;
    if (id === undefined || !isWanted && !(withLists && depth > 0)) return;
    if (this.#index.find(id) === undefined) return yield { id: id.slice(), depth, size };
    if (depth === 0 || depth === 1 && !isWanted) return;
    // A few chunks can make up a content of 2^53 bytes, so each list is visited only once.
    if (!isWanted || start <= 0 && end >= size) {
      const name = `${isWanted} ${depth} ${size} ${id}`;
      if (seen.has(name)) return;
      seen.add(name);
    }
    let list: List;
    try {
      list = this.list(id, size).list;
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EIO && errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      // The list is damaged, or its writer referred to a chunk that is not a list. Its entries are unknown.
      return;
    }
    const isRange = depth === 1 || !withLists;
    for (let i = isRange && start > 0 ? list.at(start) : 0; i < list.count; i++) {
      const from = list.start(i);
      if (isRange && from >= end) return;
      const part = { id: list.id(i), depth: depth - 1, size: list.ends[i] - from };
      yield* this.lacking(part, start - from, end - from, withLists, seen);
    }
  }

  close(): void {
    this.windows.close();
    this.packs.close();
  }

  /** Closes a pack's file. Call it after the pack's chunks were moved and the pack was removed. */
  forgetPack(pack: number): void {
    this.windows.forget(pack);
    this.packs.forget(pack);
    this.forgetPlaces();
  }

  // The methods from here on are for `Content`.

  forgetPlaces(): void {
    this.generation++;
    this.#lists.clear();
    this.#listsBytes = 0;
  }

  place(id: Uint8Array): ChunkLocation {
    const location = this.#index.find(id);
    if (location === undefined && this.isAbsent(id)) {
      throw new NineError(
        "EIO",
        `Chunk ${id.toHex()} is missing here: run lux9 sync with a replica that has it`,
      );
    }
    if (location === undefined) {
      this.#onDamaged?.();
      throw new NineError("EIO", `The index has no chunk ${id.toHex()}`);
    }
    if (location.length > CHUNK_MAX || location.keyId !== 0) {
      throw new NineError(
        "EIO",
        `The index has chunk ${id.toHex()} with ${location.length} bytes and key ${location.keyId}; ` +
          `at most ${CHUNK_MAX} bytes and key 0 can be read`,
      );
    }
    return location;
  }

  list(id: Uint8Array, size: number): KnownList {
    const key = String.fromCharCode(...id);
    const known = this.#lists.get(key);
    if (known !== undefined) {
      this.#lists.delete(key);
      this.#lists.set(key, known);
      return known;
    }
    const list = new List(this.chunk(id), size);
    const made = { list, places: new Array(list.count).fill(undefined) };
    this.#lists.set(key, made);
    this.#listsBytes += list.byteLength;
    for (const [oldest, { list }] of this.#lists) {
      if (this.#listsBytes <= LISTS_BYTES) break;
      this.#lists.delete(oldest);
      this.#listsBytes -= list.byteLength;
    }
    return made;
  }

  /** The list with this id, if it is cached. */
  knownList(id: Uint8Array): KnownList | undefined {
    return this.#lists.get(String.fromCharCode(...id));
  }

  /**
   * Throws EIO if a chunk's bytes are damaged. If the checksum is missing or does not match, the id decides.
   */
  check(id: Uint8Array, location: ChunkLocation, bytes: Uint8Array): void {
    if (this.checked.has(location)) return;
    if (location.sum === chunkSum(id, bytes)) this.checked.add(location);
    else this.#checkId(id, location, bytes);
  }

  #checkId(id: Uint8Array, location: ChunkLocation, bytes: Uint8Array): void {
    if (!isSameId(this.#idOf(bytes), id)) {
      this.#onDamaged?.();
      throw new NineError(
        "EIO",
        `Chunk ${id.toHex()} is damaged: the ${location.length} bytes at ${location.offset} of ` +
          `${this.packs.path(location.pack)} are not the ones that were written`,
      );
    }
    this.checked.add(location);
  }

  /** Reads and verifies a whole chunk, and copies a part of it. */
  readPart(id: Uint8Array, location: ChunkLocation, from: number, into: Uint8Array): void {
    if (this.#scratch.length === 0) this.#scratch = new Uint8Array(CHUNK_MAX);
    const whole = this.#scratch.subarray(0, location.length);
    if (isExternal(location)) this.#readExternal(id, location, whole);
    else {
      this.packs.read(location.pack, location.offset, whole);
      this.check(id, location, whole);
    }
    into.set(whole.subarray(from, from + into.length));
  }

  #readExternal(id: Uint8Array, location: ChunkLocation, into: Uint8Array): Uint8Array {
    if (this.#external === undefined) throw new NineError("EIO", `Chunk ${id.toHex()} is in a thin folder`);
    this.#external.read(id, location, into);
    return into;
  }
}

/**
 * Bytes that are contiguous both in a pack and in the reply, and the chunks among them that need verifying.
 */
interface Run {
  readonly pack: number;
  readonly offset: number;
  readonly at: number;
  length: number;
  readonly unchecked: { id: Uint8Array; place: ChunkLocation; at: number }[];
}

/** One content, opened for reading. It caches its chunks' locations to spare lookups in the index. */
export class Content {
  readonly descriptor: Descriptor;
  readonly #reader: ChunkReader;
  /**
   * The location of a one-chunk content, or the top list of a longer one. Valid for `#generation` of the reader.
   */
  #location: ChunkLocation | undefined;
  #list: KnownList | undefined;
  #generation = -1;
  #run: Run | undefined;

  constructor(reader: ChunkReader, descriptor: Descriptor) {
    this.#reader = reader;
    this.descriptor = descriptor;
  }

  /**
   * Fills `into` from `offset` on, and returns the number of bytes read. Adjacent chunks take one pread. If a
   * chunk is damaged it throws EIO, and the bytes in `into` must not be used.
   */
  read(offset: number, into: Uint8Array): number {
    const { size, depth, id } = this.descriptor;
    const count = Math.max(0, Math.min(into.length, size - offset));
    if (count === 0) return 0;
    if (id === undefined) {
      into.fill(0, 0, count);
      return count;
    }
    const wanted = count < into.length ? into.subarray(0, count) : into;
    try {
      this.#read(id, depth, offset, wanted);
    } catch (thrown) {
      if (!(thrown instanceof NineError)) throw thrown;
      // The chunks may just have moved to another pack, or a damaged one may have been stored again there.
      this.#reader.forgetPlaces();
      try {
        this.#read(id, depth, offset, wanted);
      } catch (again) {
        throw errnoOf(again) === Errno.ENOENT ? new NineError("EIO", reasonOf(again)) : again;
      }
    }
    return count;
  }

  /**
   * The current memory addresses of these bytes, for sending them without a copy: address, length, address,
   * length, … Undefined if the caller must use `read`: for holes, and for chunks that were not verified yet.
   */
  spans(offset: number, count: number): number[] | undefined {
    const { id, depth, size } = this.descriptor;
    if (id === undefined || this.#generation !== this.#reader.generation) return undefined;
    const spans: number[] = [];
    const isKnown = depth === 0
      ? this.#location !== undefined && this.#span(this.#location, size, offset, count, spans)
      : this.#listSpans(this.#list, depth, offset, count, spans);
    return isKnown ? spans : undefined;
  }

  #listSpans(
    known: KnownList | undefined,
    depth: number,
    offset: number,
    count: number,
    spans: number[],
  ): boolean {
    if (known === undefined) return false;
    const { list, places } = known;
    const end = offset + count;
    for (let entry = list.at(offset); offset < end; entry++) {
      const start = list.start(entry);
      const within = offset - start;
      const part = Math.min(end, list.ends[entry]) - offset;
      const id = list.id(entry);
      const location = places[entry];
      const isKnown = id !== undefined &&
        (depth > 1
          ? this.#listSpans(this.#reader.knownList(id), depth - 1, within, part, spans)
          : location !== undefined && this.#span(location, list.ends[entry] - start, within, part, spans));
      if (!isKnown) return false;
      offset += part;
    }
    return true;
  }

  #span(location: ChunkLocation, length: number, within: number, count: number, spans: number[]): boolean {
    if (location.length !== length || isExternal(location) || !this.#reader.checked.has(location)) {
      return false;
    }
    const address = this.#reader.windows.address(location.pack, location.offset + within, count);
    if (address === undefined) return false;
    spans.push(address, count);
    return true;
  }

  /**
   * As SEEK_DATA and SEEK_HOLE: the first offset from `offset` on that is in a chunk or in a hole, or else
   * the size. Reads only lists.
   */
  seek(whence: "data" | "hole", offset: number): number {
    const { size, depth, id } = this.descriptor;
    return this.#seek(whence === "hole", offset, size, depth, id) ?? size;
  }

  #seek(
    wantsHole: boolean,
    offset: number,
    length: number,
    depth: number,
    id: Uint8Array | undefined,
  ): number | undefined {
    if (depth === 0 || id === undefined) return wantsHole === (id === undefined) ? offset : undefined;
    const { list } = this.#reader.list(id, length);
    for (let i = list.at(offset); i < list.count; i++) {
      const start = list.start(i);
      const found = this.#seek(
        wantsHole,
        Math.max(0, offset - start),
        list.ends[i] - start,
        depth - 1,
        list.id(i),
      );
      if (found !== undefined) return start + found;
    }
  }

  /** Yields each chunk and hole in order. The id is a view that is valid until the next one. */
  *entries(): Generator<{ length: number; id: Uint8Array | undefined }> {
    const { size, depth, id } = this.descriptor;
    if (size > 0) yield* this.#entries(size, depth, id);
  }

  *#entries(
    length: number,
    depth: number,
    id: Uint8Array | undefined,
  ): Generator<{ length: number; id: Uint8Array | undefined }> {
    if (depth === 0 || id === undefined) return yield { length, id };
    const { list } = this.#reader.list(id, length);
    for (let i = 0; i < list.count; i++) {
      yield* this.#entries(list.ends[i] - list.start(i), depth - 1, list.id(i));
    }
  }

  #read(id: Uint8Array, depth: number, offset: number, into: Uint8Array): void {
    const reader = this.#reader;
    const { size } = this.descriptor;
    this.#run = undefined;
    if (this.#generation !== reader.generation) {
      this.#location = this.#list = undefined;
      this.#generation = reader.generation;
    }
    if (depth === 0) {
      this.#piece(id, this.#location ??= reader.place(id), size, offset, into, 0, into.length);
    } else {
      this.#readList(this.#list ??= reader.list(id, size), depth, offset, into, 0, into.length);
    }
    this.#endRun(into);
  }

  /** Reads a list's content from `offset` on into `into[from…to]`. */
  #readList(
    { list, places }: KnownList,
    depth: number,
    offset: number,
    into: Uint8Array,
    from: number,
    to: number,
  ): void {
    for (let entry = list.at(offset); from < to; entry++) {
      const start = list.start(entry);
      const length = list.ends[entry] - start;
      const within = offset - start;
      const end = Math.min(to, from + length - within);
      const child = list.id(entry);
      if (child === undefined) {
        into.fill(0, from, end);
      } else if (depth > 1) {
        this.#readList(this.#reader.list(child, length), depth - 1, within, into, from, end);
      } else {
        this.#piece(child, places[entry] ??= this.#reader.place(child), length, within, into, from, end);
      }
      offset += end - from;
      from = end;
    }
  }

  /** Reads part of a chunk, either at once or in one pread with the following parts. */
  #piece(
    id: Uint8Array,
    location: ChunkLocation,
    length: number,
    within: number,
    into: Uint8Array,
    from: number,
    to: number,
  ): void {
    const reader = this.#reader;
    if (location.length !== length) {
      throw new NineError("EIO", `Chunk ${id.toHex()} has ${location.length} bytes instead of ${length}`);
    }
    if (isExternal(location)) return reader.readPart(id, location, within, into.subarray(from, to));
    const isChecked = reader.checked.has(location);
    if (!isChecked && to - from < length) {
      return reader.readPart(id, location, within, into.subarray(from, to));
    }
    const offset = location.offset + within;
    let run = this.#run;
    if (run?.pack !== location.pack || run.offset + run.length !== offset || run.at + run.length !== from) {
      this.#endRun(into);
      run = this.#run = { pack: location.pack, offset, at: from, length: 0, unchecked: [] };
    }
    run.length += to - from;
    if (!isChecked) run.unchecked.push({ id, place: location, at: from });
  }

  #endRun(into: Uint8Array): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    const { pack, offset, at, length, unchecked } = run;
    const whole = at === 0 && length === into.length;
    this.#reader.packs.read(pack, offset, whole ? into : into.subarray(at, at + length));
    for (const { id, place, at } of unchecked) {
      this.#reader.check(id, place, into.subarray(at, at + place.length));
    }
  }
}
