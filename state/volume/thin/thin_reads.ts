import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { type ChunkLocation, type ChunkReader, decodeDescriptor, isExternal } from "../../chunks/mod.ts";
import { type Leaf, leavesOf } from "../../external/leaves.ts";

const BLOCK_BYTES = 1 << 20;
/** Enough to keep a fast link busy while the folder waits for its disk. */
const AHEAD_BLOCKS_MAX = 20;
/** If a block takes longer, fewer are requested ahead, so that none times out on a slow link. */
const SLOW_MS = 3000;
const BUFFER_BYTES = 28 << 20;
const IDLE_MS = 2000;
/** The most files whose reading position, or whose successor, is remembered. */
const FILES_MAX = 1024;
/** The lists of this many expected files are fetched early. */
const LISTS_AHEAD = 8;
/** A file that was just renamed or replaced is found again once its folder has told the volume. */
const RETRY_MS = [50, 150, 400, 1400];

export interface ThinReadsOptions {
  readonly reader: ChunkReader;
  readonly signal: AbortSignal;
  find(id: Uint8Array): ChunkLocation | undefined;
  /** Has the state Worker read chunks, since the folder's disk may be asleep. They belong to the caller. */
  readHere(ids: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]>;
  /** Gets chunks from peers and vaults. They belong to the caller. */
  readElsewhere(
    ids: readonly Uint8Array[],
  ): Promise<{ chunks: (Uint8Array | undefined)[]; failure?: string }>;
  /** Undefined if the volume has all lists of the content. */
  fetchLists(content: Uint8Array): Promise<void> | undefined;
  /** Whether all thin folders are there and being synced. */
  areFoldersPresent(): boolean;
}

/** `ThinReads` owns the chunk until it drops the entry. A read only copies from it, in a callback of `loaded`. */
interface Buffered {
  readonly length: number;
  readonly loaded: Promise<Uint8Array | NineError>;
}

/** How far a file has been read, and requested. */
interface Position {
  /** The start and end of the latest run of sequential reads. */
  start: number;
  end: number;
  requested: number;
}

/**
 * Reads contents that are not in a thin volume's packs: from its folders, or else from peers and vaults. Nothing is
 * stored, so a file on its way into a thin folder needs no room in the volume, and arrives no faster than it is written.
 */
export class ThinReads {
  readonly #options: ThinReadsOptions;
  /** Verified chunks by id, the oldest first. */
  readonly #buffer = new Map<string, Buffered>();
  #bufferBytes = 0;
  /** Both by the content's descriptor. */
  readonly #positions = new Map<string, Position>();
  readonly #successors = new Map<string, Uint8Array>();
  #aheadBlocks = 2;
  #loads = 0;
  #idle: ReturnType<typeof setTimeout> | undefined;

  constructor(options: ThinReadsOptions) {
    this.#options = options;
  }

  /** Undefined if all of the range is in packs. */
  read(
    content: Uint8Array,
    offset: number,
    count: number,
    signal: AbortSignal,
  ): Promise<Uint8Array> | undefined {
    if (this.isStored(content, offset, offset + count)) return undefined;
    return orAborted(this.#read(content.slice(), offset, count), signal);
  }

  isStored(content: Uint8Array, start: number, end: number): boolean {
    try {
      return this.#leaves(content, start, end).every(({ id }) => this.#isInPack(id));
    } catch (thrown) {
      if (!(thrown instanceof NineError)) throw thrown;
      // A list has not been fetched yet. If it is damaged instead, the read reports that.
      return false;
    }
  }

  /** A folder will read these contents one after the other. Reading ahead across them keeps the link busy. */
  expect(contents: readonly Uint8Array[]): void {
    if (this.#successors.size > FILES_MAX) this.#successors.clear();
    for (let i = 1; i < contents.length; i++) this.#successors.set(contents[i - 1].toHex(), contents[i]);
  }

  clear(): void {
    clearTimeout(this.#idle);
    this.#idle = undefined;
    for (const name of this.#buffer.keys()) this.#drop(name);
    this.#positions.clear();
  }

  async #read(content: Uint8Array, start: number, count: number): Promise<Uint8Array> {
    const { reader, fetchLists } = this.#options;
    const end = Math.max(start, Math.min(start + count, decodeDescriptor(content).size));
    if (!this.#positions.has(content.toHex())) await fetchLists(content);
    const leaves = this.#leaves(content, start, end).toArray();
    const bytes = new Uint8Array(end - start);
    const put = (leaf: Leaf, chunk: Uint8Array) => {
      if (chunk.length !== leaf.length) {
        throw new NineError(
          "EIO",
          `Chunk ${leaf.id.toHex()} has ${chunk.length} bytes instead of ${leaf.length}`,
        );
      }
      const part = chunk.subarray(Math.max(0, start - leaf.offset), end - leaf.offset);
      bytes.set(part, Math.max(0, leaf.offset - start));
    };
    const outside = this.#request(leaves, put);
    const copied = Promise.all(outside.values());
    // Before any wait, after which these may have left their packs.
    for (const leaf of leaves) if (!outside.has(leaf)) put(leaf, reader.chunk(leaf.id));
    // If reading ahead fails, the later read gets the error.
    this.#readAhead(content, start, end).catch(() => {});
    const failure = (await copied).find(Boolean);
    if (failure) throw failure;
    return bytes;
  }

  async #readAhead(content: Uint8Array, start: number, end: number): Promise<void> {
    const position = this.#positionOf(content);
    if (Math.abs(start - position.end) > BLOCK_BYTES) position.start = position.requested = start;
    position.end = end;
    // A program that only looks at the head of each photo gets nothing more.
    const sequentialBytes = end - position.start;
    if (sequentialBytes < BLOCK_BYTES / 4) return;
    const files = [content];
    for (let next; files.length <= LISTS_AHEAD && (next = this.#successors.get(files.at(-1)!.toHex()));) {
      files.push(next);
    }
    let until = end + this.#aheadBlocks * BLOCK_BYTES;
    position.requested = Math.max(position.requested, end);
    const lists = files.map((file) =>
      this.#positions.has(file.toHex()) ? undefined : this.#options.fetchLists(file)
    );
    void Promise.allSettled(lists);
    for (const [i, file] of files.entries()) {
      if (lists[i]) await lists[i];
      const { size } = decodeDescriptor(file);
      for (
        const at = this.#positionOf(file);
        at.requested < Math.min(size, until);
        at.requested += BLOCK_BYTES
      ) {
        this.#request(this.#leaves(file, at.requested, at.requested + BLOCK_BYTES).toArray());
      }
      until -= size;
    }
  }

  /** A content has a position only once its lists are here. */
  #positionOf(content: Uint8Array): Position {
    if (this.#positions.size > FILES_MAX) this.#positions.clear();
    return this.#positions.getOrInsert(content.toHex(), { start: 0, end: 0, requested: 0 });
  }

  /** Begins to load those of the chunks that are not in packs, and lends each to `copy`. The promises never reject. */
  #request(
    leaves: readonly Leaf[],
    copy?: (leaf: Leaf, chunk: Uint8Array) => void,
  ): Map<Leaf, Promise<NineError | undefined>> {
    const outside = new Map<Leaf, Promise<NineError | undefined>>();
    const ids: Uint8Array[] = [];
    const batch = Promise.withResolvers<(Uint8Array | NineError)[]>();
    for (const leaf of leaves) {
      const { id, length } = leaf;
      const name = id.toHex();
      if (!this.#buffer.has(name)) {
        if (this.#isInPack(id)) continue;
        const i = ids.push(id) - 1;
        const loaded = batch.promise.then((chunks) => {
          if (chunks[i] instanceof NineError) this.#drop(name);
          return chunks[i];
        });
        this.#buffer.set(name, { length, loaded });
        this.#bufferBytes += length;
      }
      if (copy === undefined) continue;
      const copied = this.#buffer.get(name)!.loaded.then((chunk) => {
        if (chunk instanceof NineError) throw chunk;
        copy(leaf, chunk);
      });
      outside.set(leaf, copied.then(() => undefined, (thrown: NineError) => thrown));
    }
    if (ids.length > 0) {
      batch.resolve(this.#load(ids).catch((thrown) => ids.map(() => new NineError("EIO", reasonOf(thrown)))));
    }
    while (this.#bufferBytes > BUFFER_BYTES) this.#drop(this.#buffer.keys().next().value!);
    return outside;
  }

  #drop(name: string): void {
    const buffered = this.#buffer.get(name);
    if (buffered === undefined) return;
    this.#bufferBytes -= buffered.length;
    this.#buffer.delete(name);
    // No read can find the chunk any more, and the callbacks of earlier reads run before this one.
    void buffered.loaded.then((chunk) => chunk instanceof Uint8Array && freeNow(chunk));
  }

  async #load(ids: readonly Uint8Array[]): Promise<(Uint8Array | NineError)[]> {
    const { find, readHere, readElsewhere, areFoldersPresent, signal } = this.#options;
    using _busy = this.#keepBuffer();
    const beganMs = performance.now();
    const found = new Map<Uint8Array, Uint8Array | undefined>();
    const missing = () => ids.filter((id) => !found.get(id));
    const tryHere = async () => {
      const here = missing().filter((id) => find(id));
      if (here.length > 0) (await readHere(here)).forEach((bytes, i) => found.set(here[i], bytes));
    };
    await tryHere();
    const far = missing();
    const answer = far.length > 0 ? await readElsewhere(far) : undefined;
    answer?.chunks.forEach((bytes, i) => found.set(far[i], bytes));
    for (const ms of RETRY_MS) {
      if (!missing().some((id) => find(id)) || !areFoldersPresent()) break;
      await pause(ms, signal);
      await tryHere();
    }
    const isFast = performance.now() - beganMs < SLOW_MS && missing().length === 0;
    this.#aheadBlocks = isFast ? Math.min(AHEAD_BLOCKS_MAX, this.#aheadBlocks + 1) : this.#aheadBlocks >> 1;
    let error: NineError | undefined;
    return ids.map((id) => found.get(id) ?? (error ??= notFound(find(id) !== undefined, answer?.failure)));
  }

  /** The buffer is emptied soon after the last load has ended. */
  #keepBuffer(): Disposable {
    clearTimeout(this.#idle);
    this.#loads++;
    return {
      [Symbol.dispose]: () => {
        if (--this.#loads === 0 && !this.#options.signal.aborted) {
          this.#idle = setTimeout(() => this.clear(), IDLE_MS);
        }
      },
    };
  }

  #isInPack(id: Uint8Array): boolean {
    const location = this.#options.find(id);
    return location !== undefined && !isExternal(location);
  }

  #leaves(content: Uint8Array, start: number, end: number): Generator<Leaf> {
    return leavesOf(this.#options.reader, decodeDescriptor(content), start, end);
  }
}

function notFound(isInFolder: boolean, failure: string | undefined): NineError {
  const elsewhere = failure ?? "No connected node or vault has them";
  return new NineError(
    "EIO",
    isInFolder
      ? `The contents were in a thin folder, whose file has changed or whose disk is missing: see lux9 folder ls. ${elsewhere}`
      : `This node has no copy of these contents, since its folder is thin. ${elsewhere}. ` +
        "They may be on a node that is offline, or a program has overwritten or deleted their only copy",
  );
}
