import { renameSync } from "node:fs";
import { join } from "node:path";
import { Serial } from "../../lib/async/serial.ts";
import { type MaybePromise, then } from "../../9p/mod.ts";
import { Result } from "./result.ts";
import { type NineError, removeQuietly } from "../../os/mod.ts";
import { aboutOf, isWhole, readResult } from "./result_file.ts";
import { RoomBeside } from "./room_beside.ts";
import { type Share, Shares } from "./shares.ts";
import { Spool } from "./spool.ts";
import { type About, encodeTrailer } from "./trailer.ts";
import { WriteBehind } from "./write_behind.ts";

export interface CacheOptions {
  /** Bytes of all files that are kept; 1 GiB. */
  readonly bytesMax?: number;
  /** Files that are kept; 100,000. */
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
  readonly #unwritten = new WriteBehind(
    (result) => this.#entries.get(result.key)?.result === result,
    () => this.#shrink(),
  );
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
    const found: { key: string; bytes: number; usedAt: number }[] = [];
    for (const { name } of Deno.readDirSync(folder)) {
      const path = join(folder, name);
      // Temporary files of a killed node.
      if (!KEY.test(name)) {
        if (name.startsWith("tmp.")) Deno.removeSync(path);
        continue;
      }
      const { size, mtime } = Deno.statSync(path);
      found.push({ key: name, bytes: size, usedAt: mtime?.getTime() ?? 0 });
    }
    for (const { key, bytes } of found.sort((a, b) => a.usedAt - b.usedAt)) this.#add(key, bytes, NOBODY);
    this.#makeRoom(0, 0);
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
    entry.about ??= aboutOf(join(this.folder, key));
    if (!entry.about) this.#remove(key);
    return entry.about;
  }

  /**
   * The result of that key, which the caller must release. Asynchronous if it is long and has not been
   * checked since the start; undefined where there is none, or its file was removed from outside.
   */
  get(key: string): MaybePromise<Result | undefined> {
    return then(this.#find(key), (result) => this.#held(key, result));
  }

  #held(key: string, result: Result | undefined): Result | undefined {
    try {
      result?.hold();
      return result;
    } catch {
      if (this.#entries.get(key)?.result === result) this.#remove(key);
      return undefined;
    }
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
    if (!result) this.#remove(key);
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
    this.#unwritten.put(result);
    this.#add(key, fileBytes, user, result);
    return result;
  }

  /** Caches a spooled output for that user. If there is no room, it is deleted after its last reader. */
  async putFile(key: string, spool: Spool, about: About, user: string): Promise<Result> {
    const trailer = encodeTrailer(about);
    await Deno.writeFile(spool.path, trailer, { append: true });
    const fileBytes = about.size + trailer.byteLength;
    this.#forget(key);
    if (!this.#makeRoom(fileBytes)) return this.passing(key, spool, about);
    const result = new Result(key, about, join(this.folder, key));
    renameSync(spool.path, result.path);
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
    for (const [key, { result }] of this.#entries) {
      age--;
      if (!result) continue;
      try {
        Deno.utimeSync(join(this.folder, key), new Date(now), new Date(now - age));
      } catch { /* It was removed from outside. */ }
    }
  }

  /** The key must be new, and there must be room. */
  #add(key: string, bytes: number, user: string, result?: Result): void {
    this.#entries.set(key, { bytes, share: this.#shares.add(user, key, bytes), result });
    this.#bytes += bytes;
    this.#smallBytes += heldBytes(result);
    this.#shrink();
  }

  #forget(key: string): void {
    const entry = this.#entries.get(key);
    if (!entry) return;
    const { bytes, share, result } = entry;
    this.#entries.delete(key);
    this.#shares.remove(share, key, bytes);
    this.#bytes -= bytes;
    this.#smallBytes -= heldBytes(result);
    if (!result?.isOpen) return;
    // An open file takes disk space even after it is removed or replaced.
    this.#beside.take(share.user, bytes);
    result.besideBytes = bytes;
    result.closed.once(() => this.#beside.give(share.user, bytes));
  }

  #remove(key: string): void {
    this.#forget(key);
    removeQuietly(join(this.folder, key));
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
    for (const [key, entry] of this.#entries) {
      if (!entry.result?.bytes || this.#unwritten.has(key)) continue;
      this.#smallBytes -= heldBytes(entry.result);
      // Current readers keep the object; the next one reloads it.
      entry.result = undefined;
      if (this.#smallBytes <= SMALL_TOTAL_MAX / 2) return;
    }
  }

  #load(key: string): MaybePromise<Result | undefined> {
    const path = join(this.folder, key);
    const about = aboutOf(path);
    if (!about) return undefined;
    if (about.size > CHECKED_BYTES) return this.#checkLong(about, path, key);
    const bytes = readResult(path, about);
    return bytes && new Result(key, about, path, about.size <= SMALL_BYTES ? bytes : undefined);
  }

  /** Concurrent callers share one check. */
  #checkLong(about: About, path: string, key: string): Promise<Result | undefined> {
    const check = async () => await isWhole(path, about) ? new Result(key, about, path) : undefined;
    return this.#checking.getOrInsertComputed(
      key,
      () => this.#checks.run(check).finally(() => this.#checking.delete(key)),
    );
  }
}

function heldBytes(result: Result | undefined): number {
  return result?.bytes ? result.bytes.byteLength + HELD_BYTES : 0;
}
