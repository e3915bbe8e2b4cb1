/**
 * Copies an SQLite database between two commits, without a lock. Hashing takes far longer than copying, so the bytes first go
 * to a nameless file in the node's home. The formats: https://www.sqlite.org/fileformat2.html
 *
 * A copy is sound if all of these hold:
 *
 * 1. The database file was not written from before the copy until after it. Its stamp proves that. The change counter alone
 *    would not, since a connection in exclusive locking mode does not raise it at each commit.
 * 2. No transaction had written a part of its pages at the start. SQLite makes the rollback journal hot before it writes the
 *    first page, and deletes, truncates or zeroes the journal after the last.
 * 3. The write-ahead log kept its header. SQLite only appends commits to the log, until it starts the log anew with other salts
 *    in the header. It ignores an incomplete commit at the end, because of the checksums. So commits to a log spoil no copy.
 */
import { Buffer } from "node:buffer";
import { setTimeout as sleep } from "node:timers/promises";
import { Errno, errnoOf, ignoreErrnoSync, NineError } from "../../../../../os/mod.ts";
import { isHot } from "../../../../../state/store/sqlite_files.ts";
import { Disk } from "../../disk/disk.ts";
import { type LocalFile, racyMs } from "../../disk/local_file.ts";
import { BLOCK_BYTES, blockCount, changedMeanwhile, split } from "../../entry.ts";
import type { Entry, Loaded } from "../../types.ts";
import { isWrittenWithoutJournal } from "./database_files.ts";
import type { Pass } from "../pass.ts";

/** The length of a database's header. Those of the journal and the log are shorter. */
const HEADER_BYTES = 100;
const WAL_HEADER_BYTES = 32;
/** A piece of this size stays in the processor's cache between its read and its write. */
const PIECE_BYTES = 256 << 10;
/** No further try begins after this time, or once the tries have read this much, and at least the database's size. */
const TRYING_MS = 3000;
const WASTED_BYTES_MAX = 512 << 20;
const POLL_MS = 2;

/** The database or its log, as it was when it was copied. */
export interface CopiedFile extends Loaded {
  /** Where its bytes begin in the staging file. Undefined if they were not needed. */
  readonly offset: number | undefined;
}

/** No try has found a pause between two commits that was long enough. */
export class NoPause extends NineError {
  constructor() {
    super(
      "EBUSY",
      "A program commits to this database too often for a sound copy, or keeps it locked without a journal. " +
        "It is copied once the program pauses or closes it. " +
        "Or let sqlite3's .backup copy it regularly, and name the database in .lux9ignore",
    );
  }
}

/** One state of a database and its log. */
export class QuickCopy implements Disposable {
  /** By path. The `-shm` and a journal that is not hot hold no data, and are left out. */
  readonly files = new Map<string, CopiedFile>();
  readonly #pass: Pass;
  readonly #path: string;
  readonly #home: Disk;
  readonly #staging: LocalFile;
  readonly #piece = new Uint8Array(PIECE_BYTES);
  #readBytes = 0;
  /** The length that the staging file has room for. */
  #reservedBytes = 0;

  constructor(pass: Pass, path: string) {
    this.#pass = pass;
    this.#path = path;
    const [dir, name] = split(`${pass.options.index.file}-copy`);
    using stack = new DisposableStack();
    this.#home = stack.use(new Disk(dir));
    // The name goes before the first byte is written. If a crash comes between, the next copy takes the empty file.
    this.#staging = stack.use(this.#home.create(name, { mayExist: true }));
    this.#home.remove(name);
    stack.move();
  }

  /** The number of bytes in the copy. */
  get bytes(): number {
    return this.files.values().reduce(
      (sum, { entry, offset }) => offset === undefined ? sum : sum + entry.size,
      0,
    );
  }

  /** Tries again right after each commit, and at last throws NoPause. The bytes of a database file that `isKnown` are left out. */
  async take(isKnown: (entry: Entry) => boolean): Promise<void> {
    const endMs = performance.now() + TRYING_MS;
    for (;;) {
      using database = this.#pass.options.disk.open(this.#path);
      if (database.entry.kind !== "file") throw changedMeanwhile(this.#path);
      try {
        return await this.#tryOnce(database, isKnown(database.entry));
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ESTALE) throw thrown;
      }
      if (performance.now() > endMs || this.#readBytes > Math.max(database.entry.size, WASTED_BYTES_MAX)) {
        throw new NoPause();
      }
      await sleep(POLL_MS);
      this.#pass.options.signal.throwIfAborted();
    }
  }

  /** The blocks of a file whose bytes were copied. Each is valid until the next. */
  async *blocksOf({ entry: { size } }: CopiedFile, offset: number): AsyncGenerator<Uint8Array> {
    const buffer = new Uint8Array(Math.min(size, BLOCK_BYTES));
    for (let block = 0; block < blockCount(size); block++) {
      const start = block * BLOCK_BYTES;
      const bytes = this.#staging.readAt(offset + start, buffer.subarray(0, size - start));
      yield bytes;
      await this.#pass.yieldIfDue(bytes.length);
    }
  }

  /** Throws ESTALE unless the copy is sound. */
  async #tryOnce(database: LocalFile, isKnown: boolean): Promise<void> {
    const { entry } = database;
    if (racyMs(entry) > 0) throw changedMeanwhile(this.#path);
    using log = this.#openCompanion("-wal");
    if (this.#isInTransaction(database, log)) throw changedMeanwhile(this.#path);
    const header = headOf(database, HEADER_BYTES);
    const logHeader = log ? headOf(log, WAL_HEADER_BYTES) : new Uint8Array();
    const files = new Map<string, CopiedFile>();

    if (!isKnown) await this.#copy(database, entry.size, 0, database);
    files.set(database.path, { entry, ...database.syncedAttributes(), offset: isKnown ? undefined : 0 });
    if (log && isHot(logHeader)) {
      const logEntry = log.stat();
      const offset = isKnown ? 0 : entry.size;
      await this.#copy(log, logEntry.size, offset, database);
      if (Buffer.compare(headOf(log, WAL_HEADER_BYTES), logHeader) !== 0) throw changedMeanwhile(log.path);
      files.set(log.path, { entry: logEntry, ...log.syncedAttributes(), offset });
    }
    // A build with SQLITE_MMAP_READWRITE writes through a mapping, which the change counter in the header may show first.
    const isSame = Buffer.compare(headOf(database, HEADER_BYTES), header) === 0;
    if (!isSame || this.#pass.options.disk.stat(this.#path)?.stamp !== entry.stamp) {
      throw changedMeanwhile(this.#path);
    }
    for (const [path, file] of files) this.files.set(path, file);
  }

  #isInTransaction(database: LocalFile, log: LocalFile | undefined): boolean {
    using journal = this.#openCompanion("-journal");
    if (journal && isHot(headOf(journal, HEADER_BYTES))) return true;
    return isWrittenWithoutJournal(database, journal, log);
  }

  #openCompanion(suffix: "-wal" | "-journal"): LocalFile | undefined {
    return ignoreErrnoSync(
      ["ENOENT", "ENAMETOOLONG"],
      () => this.#pass.options.disk.open(this.#path + suffix),
    );
  }

  /** Gives up as soon as the database file is written. */
  async #copy(file: LocalFile, size: number, offset: number, database: LocalFile): Promise<void> {
    this.#reserve(offset + size);
    for (let start = 0; start < size; start += PIECE_BYTES) {
      const bytes = file.readAt(start, this.#piece.subarray(0, size - start));
      this.#readBytes += bytes.length;
      if (database.stat().stamp !== database.entry.stamp) throw changedMeanwhile(database.path);
      this.#staging.writeAt(offset + start, bytes);
      await this.#pass.yieldIfDue(bytes.length);
    }
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#reservedBytes) return;
    if (bytes - this.#reservedBytes > this.#home.room()) {
      throw new NineError(
        "ENOSPC",
        "The disk of the node's data directory has no room for a temporary copy of this busy database: free some space there",
      );
    }
    this.#reservedBytes = bytes;
  }

  [Symbol.dispose](): void {
    this.#staging[Symbol.dispose]();
    this.#home[Symbol.dispose]();
  }
}

function headOf(file: LocalFile, bytesMax: number): Uint8Array {
  return file.readAt(0, new Uint8Array(Math.min(file.entry.size, bytesMax)));
}
