import { renameSync } from "node:fs";
import { join } from "node:path";
import { Serial } from "../../lib/async/serial.ts";
import { type MaybePromise, then } from "../../9p/mod.ts";
import { Result } from "./result.ts";
import { type NineError, removeQuietly } from "../../os/mod.ts";
import { encodePack, PACK_PREFIX, PACKED_RESULTS_MAX, readPack } from "./pack.ts";
import { aboutOf, type Extent, isWhole, readResult, writeInPlace, writeResult } from "./result_file.ts";
import { RoomBeside } from "./room_beside.ts";
import { type Share, Shares } from "./shares.ts";
import { Spool } from "./spool.ts";
import { type About, encodeTrailer } from "./trailer.ts";
import { WriteBehind } from "./write_behind.ts";

export interface CacheOptions {
  /** Bytes of all files that are kept; 1 GiB. */
  readonly bytesMax?: number;
  /** Results that are kept; 100,000. */
  readonly filesMax?: number;
  /** Bytes of uncached files (spools, and evicted files still open), of which one user may have half; 2 GiB. */
  readonly besideBytesMax?: number;
  /** Reserves disk space, or returns the error if there is none. */
  takeRoom?(bytes: number): NineError | undefined;
}

/** Results up to this size also stay in memory. */
const SMALL_BYTES = 64 * 1024;
export const SMALL_TOTAL_MAX = 16 * 1024 * 1024;
/** A result up to this size is verified synchronously at its first use after a start; a longer one in pieces. */
const CHECKED_BYTES = 1024 * 1024;
const TRAILER_BYTES = 160;
/** The shortest file takes a block of the disk. */
const BLOCK_BYTES = 4096;
/** Memory overhead of a result, which matters as most results are short. */
const HELD_BYTES = 1024;
/** Limit for results in memory, including those not yet written to disk. */
const UNWRITTEN_BYTES_MAX = 4 * SMALL_TOTAL_MAX;
const KEY = /^[0-9a-f]{64}$/;
/** The owner of results found on disk at start. */
const NOBODY = "";

interface Entry {
  readonly bytes: number;
  /** Of the user for whom it was made. */
  readonly share: Share;
  result: Result | undefined;
  /** Read from the file by `peek`. */
  about?: About | undefined;
  readonly pack?: Pack | undefined;
  /** In the pack, once that is written. */
  extent?: Extent;
}

/** A file with several results. It goes with the last of them, and counts in full until then. */
interface Pack {
  readonly path: string;
  /** Of the results that are still kept. */
  readonly keys: Set<string>;
  /** Of the results that are no longer kept. */
  deadBytes: number;
}

/**
 * Results by key, on disk and, where they are small, in memory. Eviction takes the least recently used result
 * of the user who has the most. A file that was not written whole, or has changed since, is no result.
 */
export class ResultCache {
  /** In the order of use. */
  readonly #entries = new Map<string, Entry>();
  readonly #shares = new Shares();
  readonly #beside: RoomBeside;
  readonly #bytesMax: number;
  readonly #filesMax: number;
  readonly #takeRoom: CacheOptions["takeRoom"];
  #bytes = 0;
  #smallBytes = 0;
  #spools = 0;
  readonly #unwritten = new WriteBehind(() => this.#shrink());
  /** Long results that are being checked, one after the other: each is read whole. */
  readonly #checking = new Map<string, Promise<Result | undefined>>();
  readonly #checks = new Serial();

  /** Loads the results that are already in the folder, which is created if missing. */
  constructor(readonly folder: string, options: CacheOptions = {}) {
    this.#bytesMax = options.bytesMax ?? 1024 ** 3;
    this.#filesMax = options.filesMax ?? 100_000;
    this.#takeRoom = options.takeRoom;
    this.#beside = new RoomBeside(options.besideBytesMax ?? 2 * 1024 ** 3);
    Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
    const found: { name: string; bytes: number; usedAt: number }[] = [];
    for (const { name } of Deno.readDirSync(folder)) {
      const path = join(folder, name);
      // Temporary files of a killed node.
      if (!KEY.test(name) && !name.startsWith(PACK_PREFIX)) {
        if (name.startsWith("tmp.")) Deno.removeSync(path);
        continue;
      }
      const { size, mtime } = Deno.statSync(path);
      found.push({ name, bytes: size, usedAt: mtime?.getTime() ?? 0 });
    }
    for (const { name, bytes } of found.sort((a, b) => a.usedAt - b.usedAt)) {
      if (name.startsWith(PACK_PREFIX)) this.#addPack(join(folder, name));
      else {
        this.#forget(name);
        this.#add(name, bytes, NOBODY);
      }
    }
    this.#makeRoom(0, 0);
  }

  #addPack(path: string): void {
    const pack: Pack = { path, keys: new Set(), deadBytes: 0 };
    for (const [key, extent] of readPack(path)) {
      this.#remove(key);
      this.#add(key, extent.end - extent.start, NOBODY, undefined, pack).extent = extent;
    }
    if (pack.keys.size === 0) removeQuietly(path);
  }

  get bytes(): number {
    return this.#bytes;
  }
  get files(): number {
    return this.#entries.size;
  }
  /** Bytes of files on the disk beside those that are kept. */
  get besideBytes(): number {
    return this.#beside.bytes;
  }
  /** Bytes that results in memory take. */
  get smallBytes(): number {
    return this.#smallBytes;
  }

  /** A result's metadata, without reading its bytes. Counts as a use. */
  peek(key: string): About | undefined {
    const entry = this.#entries.get(key);
    if (!entry) return undefined;
    this.#use(key, entry);
    if (entry.result) return entry.result.about;
    entry.about ??= aboutOf(this.#pathOf(key), entry.extent);
    if (!entry.about) this.#removeDamaged(key);
    return entry.about;
  }

  /**
   * The result of that key, which the caller must release. Asynchronous if it is long and has not been
   * checked since the start; undefined where there is none, or its file was removed or changed from outside.
   */
  get(key: string): MaybePromise<Result | undefined> {
    return then(this.#find(key), (result) => this.#held(key, result));
  }

  #held(key: string, result: Result | undefined): Result | undefined {
    try {
      result?.hold();
      if (!result?.isDamaged) return result;
      result.release();
    } catch { /* Its file was removed. */ }
    if (this.#entries.get(key)?.result === result) this.#remove(key);
    return undefined;
  }

  #find(key: string): MaybePromise<Result | undefined> {
    const entry = this.#entries.get(key);
    if (!entry) return undefined;
    this.#use(key, entry);
    if (entry.result) return entry.result;
    return then(this.#load(key), (result) => {
      // A concurrent reader may have loaded it; all must share one object.
      const now = this.#entries.get(key);
      if (now?.result) return now.result;
      return this.#loaded(key, now, result);
    });
  }

  #use(key: string, entry: Entry): void {
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    this.#shares.use(entry.share, key);
  }

  #loaded(key: string, entry: Entry | undefined, result: Result | undefined): Result | undefined {
    if (!result) this.#removeDamaged(key);
    else if (entry) {
      entry.result = result;
      this.#smallBytes += heldBytes(result);
      this.#shrink();
    }
    return result;
  }

  /** A spool for a run's output, in case it is long. `inputBytes` is the uncached disk space of its inputs. */
  spool(user: string, inputBytes: () => number = () => 0): Spool {
    const path = join(this.folder, `tmp.${Deno.pid}.${++this.#spools}`);
    return new Spool(path, user, this.#beside, inputBytes, (bytes) => this.takeRoom(bytes));
  }

  /** Reserves disk space, evicting old results if needed. Returns the error if that is not enough. */
  takeRoom(bytes: number): NineError | undefined {
    for (;;) {
      const refusal = this.#takeRoom?.(bytes);
      const key = refusal && this.#shares.first("bytes", (key) => !this.#entries.get(key)!.result?.isOpen);
      if (key === undefined) return refusal;
      this.#remove(key);
    }
  }

  /** Keeps an output that is in memory, made for that user. It can be read at once; its file follows. */
  putBytes(key: string, bytes: Uint8Array, about: About, user: string): Result {
    const result = new Result(key, about, join(this.folder, key), bytes);
    // The disk cannot keep up: the readers get the result, but it is not cached.
    if (this.#smallBytes > UNWRITTEN_BYTES_MAX || this.#unwritten.isFull) return result;
    // An estimate, as the trailer is encoded only when the file is written.
    const fileBytes = bytes.byteLength + TRAILER_BYTES;
    this.#forget(key);
    if (!this.#makeRoom(fileBytes) || this.takeRoom(fileBytes + BLOCK_BYTES)) return result;
    // It may have been evicted by then.
    this.#unwritten.put(result.path, () => this.#isKept(result) ? writeResult(result) : undefined);
    this.#add(key, fileBytes, user, result);
    return result;
  }

  /** Like `putBytes` for the outputs of a batch. The small ones share a file, as creating one takes longer than their runs. */
  putAll(outputs: readonly Pick<Result, "key" | "bytes" | "about">[], user: string): void {
    const pack: Pack = {
      path: join(this.folder, PACK_PREFIX + crypto.randomUUID()),
      keys: new Set(),
      deadBytes: 0,
    };
    const packed = new Map<string, Result>();
    let packBytes = 0;
    for (const { key, bytes = new Uint8Array(0), about } of outputs) {
      if (this.#entries.has(key) || packed.has(key)) continue;
      if (bytes.byteLength > SMALL_BYTES || packed.size === PACKED_RESULTS_MAX) {
        this.putBytes(key, bytes, about, user);
      } else {
        packed.set(key, new Result(key, about, pack.path, bytes));
        packBytes += bytes.byteLength + TRAILER_BYTES;
      }
    }
    if (packed.size === 0 || this.#smallBytes > UNWRITTEN_BYTES_MAX || this.#unwritten.isFull) return;
    if (!this.#makeRoom(packBytes, packed.size) || this.takeRoom(packBytes + BLOCK_BYTES)) return;
    this.#unwritten.put(pack.path, () => this.#writePack(pack, [...packed.values()]));
    for (const [key, result] of packed) this.#add(key, result.size + TRAILER_BYTES, user, result, pack);
  }

  async #writePack(pack: Pack, all: readonly Result[]): Promise<void> {
    const results = all.filter((result) => this.#isKept(result));
    const { bytes, extents } = encodePack(results);
    for (const [i, { key }] of results.entries()) this.#entries.get(key)!.extent = extents[i];
    await writeInPlace(pack.path, bytes);
    if (pack.keys.size === 0) removeQuietly(pack.path);
  }

  #isKept(result: Result): boolean {
    return this.#entries.get(result.key)?.result === result;
  }

  #pathOf(key: string): string {
    return this.#entries.get(key)?.pack?.path ?? join(this.folder, key);
  }

  /** Caches a spooled output for that user. If there is no room, it is deleted after its last reader. */
  async putFile(key: string, spool: Spool, about: About, user: string): Promise<Result> {
    const trailer = encodeTrailer(about);
    await Deno.writeFile(spool.path, trailer, { append: true });
    const fileBytes = about.size + trailer.byteLength;
    this.#forget(key);
    if (!this.#makeRoom(fileBytes)) return this.passing(key, spool, about);
    const path = join(this.folder, key);
    renameSync(spool.path, path);
    const result = new Result(key, about, path);
    spool.end();
    this.#add(key, fileBytes, user, result);
    return result;
  }

  /** Wraps a spooled output that is not cached. It is deleted after its last reader. */
  passing(key: string, spool: Spool, about: About): Result {
    const result = new Result(key, about, spool.path);
    result.besideBytes = about.size;
    result.closed.once(() => spool.discard());
    return result;
  }

  /** Finishes pending writes, and saves the order of use for the next start. */
  async close(): Promise<void> {
    await this.#unwritten.close();
    // Only the order matters, so each file's time encodes its rank.
    const now = Date.now();
    let age = this.#entries.size;
    const ages = new Map<string, number>();
    for (const { result } of this.#entries.values()) {
      age--;
      if (result) ages.set(result.path, age);
    }
    for (const [path, age] of ages) {
      try {
        Deno.utimeSync(path, new Date(now), new Date(now - age));
      } catch { /* It was removed from outside. */ }
    }
  }

  /** The key must be new, and there must be room. */
  #add(key: string, bytes: number, user: string, result?: Result, pack?: Pack): Entry {
    const entry = { bytes, share: this.#shares.add(user, key, bytes), result, pack };
    this.#entries.set(key, entry);
    pack?.keys.add(key);
    this.#bytes += bytes;
    this.#smallBytes += heldBytes(result);
    this.#shrink();
    return entry;
  }

  #forget(key: string): void {
    const entry = this.#entries.get(key);
    if (!entry) return;
    const { bytes, share, result, pack } = entry;
    this.#entries.delete(key);
    this.#shares.remove(share, key, bytes);
    if (!pack) this.#bytes -= bytes;
    else {
      pack.deadBytes += bytes;
      pack.keys.delete(key);
      if (pack.keys.size === 0) {
        this.#bytes -= pack.deadBytes;
        removeQuietly(pack.path);
      }
    }
    this.#smallBytes -= heldBytes(result);
    if (!result?.isOpen) return;
    // An open file takes disk space even after it is removed or replaced.
    this.#beside.take(share.user, bytes);
    result.besideBytes = bytes;
    result.closed.once(() => this.#beside.give(share.user, bytes));
  }

  #remove(key: string): void {
    const hasOwnFile = this.#entries.has(key) && !this.#entries.get(key)!.pack;
    this.#forget(key);
    if (hasOwnFile) removeQuietly(join(this.folder, key));
  }

  /** The whole pack goes, or the next start would find the damaged copy again. */
  #removeDamaged(key: string): void {
    const pack = this.#entries.get(key)?.pack;
    for (const one of pack ? [...pack.keys] : [key]) this.#remove(one);
  }

  /** Evicts results to fit these bytes and files; false if that is not enough. */
  #makeRoom(bytes: number, files = 1): boolean {
    if (bytes > this.#bytesMax || files > this.#filesMax) return false;
    for (;;) {
      const isLong = this.#bytes + bytes > this.#bytesMax;
      if (!isLong && this.#entries.size + files <= this.#filesMax) return true;
      const key = this.#shares.first(isLong ? "bytes" : "files", (key) => this.#mayGo(key));
      if (key === undefined) return false;
      this.#remove(key);
    }
  }

  /** Evicting an open result frees nothing: it only moves the bytes to the user's uncached quota. */
  #mayGo(key: string): boolean {
    const { share, result } = this.#entries.get(key)!;
    return !result?.isOpen || this.#beside.isLeft(share.user);
  }

  /** Drops small results from memory. They stay on disk. */
  #shrink(): void {
    if (this.#smallBytes <= SMALL_TOTAL_MAX) return;
    for (const entry of this.#entries.values()) {
      if (!entry.result?.bytes || this.#unwritten.has(entry.result.path)) continue;
      this.#smallBytes -= heldBytes(entry.result);
      // Current readers keep the object; the next one reloads it.
      entry.result = undefined;
      if (this.#smallBytes <= SMALL_TOTAL_MAX / 2) return;
    }
  }

  #load(key: string): MaybePromise<Result | undefined> {
    const path = this.#pathOf(key);
    const { extent } = this.#entries.get(key)!;
    const about = aboutOf(path, extent);
    if (!about || extent && about.size > SMALL_BYTES) return undefined;
    if (about.size > CHECKED_BYTES) return this.#checkLong(about, path, key);
    const bytes = readResult(path, about, extent?.start);
    return bytes && new Result(key, about, path, about.size <= SMALL_BYTES ? bytes : undefined);
  }

  /** Concurrent callers share one check. */
  #checkLong(about: About, path: string, key: string): Promise<Result | undefined> {
    // Made first, so that it notices a write during the check.
    const result = new Result(key, about, path);
    const check = async () => await isWhole(path, about) ? result : undefined;
    return this.#checking.getOrInsertComputed(
      key,
      () => this.#checks.run(check).finally(() => this.#checking.delete(key)),
    );
  }
}

function heldBytes(result: Result | undefined): number {
  return result?.bytes ? result.bytes.byteLength + HELD_BYTES : 0;
}
