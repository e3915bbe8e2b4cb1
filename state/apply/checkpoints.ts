import type { DatabaseSync } from "node:sqlite";
import type { Disk } from "../disk/mod.ts";
import { DATABASE_LOG, type DatabaseGuard } from "../guard/mod.ts";

/** A checkpoint is due after this many bytes or transactions. Log segments can be dropped after it. */
const BYTES_MAX = 64 * 1024 * 1024;
const TRANSACTIONS_MAX = 2000;
/** A checkpoint is also due when the WAL has grown by this much, or less on a nearly full disk. */
const WAL_BYTES_MAX = 32 * 1024 * 1024;
/** For a full disk: the most that one operation adds to the WAL, and the smallest size of a transaction. */
const OPERATION_BYTES = 16_384;
const OPERATIONS_MIN = 16;

export interface CheckpointsOptions {
  readonly disk: Disk;
  readonly db: DatabaseSync;
  readonly guard: DatabaseGuard;
  /** A checkpoint is due after this many operations. */
  readonly operationsMax: number;
  /** The number of the last applied operation. */
  applied(): number;
}

/**
 * Checkpoints SQLite's write-ahead log (WAL), and tracks which operations the operation log may drop. One
 * flipped bit in the WAL can lose any page that is only there. So the operation log keeps an operation until
 * it is checkpointed.
 */
export class Checkpoints {
  readonly #options: CheckpointsOptions;
  /** The last operation that the database file holds durably without its WAL. */
  #durable: number;
  #isComplete = false;
  #needless = 0;
  #replayAfter = 0;
  /** The work since the last checkpoint. */
  #bytes = 0;
  #operations = 0;
  #transactions = 0;
  #walBytesMax = WAL_BYTES_MAX;
  /** The WAL's size after the last checkpoint, until the WAL restarts. A reader may delay the restart. */
  #walBytes = 0;
  /** The free bytes before the last transaction. */
  #available = Infinity;

  constructor(options: CheckpointsOptions) {
    this.#options = options;
    this.#durable = options.guard.applied ?? options.applied();
    this.#boundWal();
  }

  /** The operation log may drop the operations up to this number. */
  get needless(): number {
    return this.#needless;
  }

  /** The database needs no operation up to this number, as long as its WAL stays intact. */
  get replayAfter(): number {
    return this.#replayAfter;
  }

  /** Whether enough was applied since the last checkpoint to make another. */
  get isDue(): boolean {
    return this.#bytes > BYTES_MAX || this.#operations > this.#options.operationsMax ||
      this.#transactions > TRANSACTIONS_MAX || this.#isWalLong();
  }

  /**
   * The most operations that the next transaction may have. A transaction too large for the disk would never
   * commit.
   */
  operationsThatFit(): number {
    this.#available = this.#options.disk.room?.().available ?? Infinity;
    return Math.max(OPERATIONS_MIN, Math.floor(this.#available / OPERATION_BYTES));
  }

  #isWalLong(): boolean {
    const size = this.#walSize();
    if (size < this.#walBytes) this.#walBytes = 0;
    return size > this.#walBytes + this.#walBytesMax || size > this.#available;
  }

  #walSize(): number {
    return this.#options.disk.stat?.(DATABASE_LOG).size ?? 0;
  }

  #boundWal(): void {
    const room = this.#options.disk.room?.();
    if (room === undefined) return;
    this.#walBytesMax = Math.min(WAL_BYTES_MAX, Math.max(room.reserve / 4, room.free / 8));
    this.#options.db.exec(`PRAGMA journal_size_limit = ${Math.floor(this.#walBytesMax / 2)}`);
  }

  /** Counts a committed transaction. */
  note(bytes: number, operations: number): void {
    this.#bytes += bytes;
    this.#operations += operations;
    this.#transactions++;
  }

  /** Whether the last checkpoint copied the whole WAL into the database. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Makes a checkpoint. The operation log must keep the operations from `first` on. */
  make(first: number): void {
    this.makeDurable();
    this.copyWal();
    this.#bytes = this.#operations = this.#transactions = 0;
    this.#walBytes = this.#walSize();
    this.#boundWal();
    this.keepLogFrom(first);
  }

  /** Makes the operation log keep the operations from `first` on, and all that are not checkpointed yet. */
  keepLogFrom(first: number): void {
    this.#replayAfter = Math.min(this.#durable, first - 1);
    // Otherwise the database file, and the reader that held it back, may still need writes from before `first`.
    if (this.#isComplete) this.#needless = this.#replayAfter;
  }

  /** Truncates the WAL after a complete checkpoint. False if a reader still uses an older state. */
  truncateWal(): boolean {
    const { busy } = this.#options.db.prepare("PRAGMA wal_checkpoint(TRUNCATE)").get() as { busy: number };
    return busy === 0;
  }

  /** Makes every commit so far durable. SQLite itself syncs the WAL only when it has frames to checkpoint. */
  makeDurable(): void {
    const { disk } = this.#options;
    const wal = disk.open(DATABASE_LOG, { create: true });
    wal.syncBlocking();
    wal.close();
    disk.syncFolderBlocking("");
  }

  /** Copies as much of the WAL as possible into the database. */
  copyWal(): void {
    const { guard, db } = this.#options;
    const applied = this.#options.applied();
    guard.beforeCheckpoint();
    const { log, checkpointed } = db.prepare("PRAGMA wal_checkpoint(PASSIVE)").get() as {
      log: number;
      checkpointed: number;
    };
    this.#isComplete = log === checkpointed;
    // A reader still uses an older state.
    if (!this.#isComplete) return;
    guard.afterCheckpoint(applied);
    this.#durable = applied;
  }
}
