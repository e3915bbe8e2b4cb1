import { NineError } from "../../../os/mod.ts";
import type { FileUse } from "../../store/mod.ts";

/** Most programs close a file right after fsync(2), and the close makes the version. */
const CLOSE_MS = 50;
/**
 * A token bucket: files that are written continuously get one version per interval, after an initial burst.
 */
const INTERVAL_MS = 2000;
const BURST = 8;
/** Merging makes versions too, which the peer then merges. Two busy replicas do so at most this often. */
const RECEIVE_MS = 1000;
/** Unsynced writes wait as long as Linux keeps dirty pages in memory. */
const UNSYNCED_MS = 30_000;
/** How long a version waits for a database transaction to end, and the polling interval. */
const TRANSACTION_MS = 1000;
const POLL_MS = 5;

export interface OpenFiles {
  /** Logs a version of each file. */
  settle(inos: readonly number[]): void;
  /** The databases that are in a transaction with a rollback journal. */
  inTransaction(): number[];
  uses(): Map<number, FileUse>;
  /** The paths of the locked SQLite databases. */
  databases(): string[];
}

export interface OpenWritesOptions {
  /** The number of the last operation in the log. */
  last(): number;
  /** Whether other replicas are waiting for this one's changes. */
  isFollowed(): boolean;
  /** The operations after `from` are released, and must be applied in one transaction up to `to`. */
  onReleased(from: number, to: number): void;
}

/**
 * Decides when writes to files that stay open become versions, which is how they reach other replicas.
 *
 * Another replica must never show an operation without the writes that were synced before it, just as no disk
 * would after a power loss. A version per fsync(2) would have unbounded cost. So from an fsync(2) on,
 * operations are withheld from the index until all synced files have a version, and are then applied
 * together.
 */
export class OpenWrites {
  files: OpenFiles | undefined;
  readonly #options: OpenWritesOptions;
  /** The unsettled files, each with the time of its first unsettled write, oldest first. */
  readonly #written = new Map<number, number>();
  readonly #synced = new Set<number>();
  /** Operations after this one are withheld. */
  #from: number | undefined;
  /** Released ranges of operations whose last one is not durable yet. */
  #released: { readonly from: number; readonly to: number }[] = [];
  #lastMs = -Infinity;
  /** The time at which the token bucket is full again. */
  #restedMs = -Infinity;
  /** Databases whose transaction outlasted TRANSACTION_MS. */
  readonly #overdue = new Set<number>();
  /** Retries of the actions that wait for transactions to end. */
  readonly #waiting = new Set<() => void>();
  readonly #timers = new Set<ReturnType<typeof setTimeout>>();
  #isSyncedDue = false;
  #isUnsyncedDue = false;
  #isClosed = false;

  constructor(options: OpenWritesOptions) {
    this.#options = options;
  }

  /** Called at a file's first write since its last version. */
  wrote(ino: number): void {
    this.#written.set(ino, performance.now());
    this.schedule();
  }

  synced(ino: number): void {
    if (!this.#written.has(ino)) return;
    if (this.#synced.size === 0 && this.#options.isFollowed()) this.#from = this.#options.last();
    this.#synced.add(ino);
    this.schedule();
  }

  /** Called when a version of the file is logged, or the file is deleted. */
  settled(ino: number): void {
    this.#written.delete(ino);
    if (this.#synced.delete(ino) && this.#synced.size === 0) this.#release();
  }

  /** Called when the file has no lock, which may last only a moment. */
  unlocked(ino: number): void {
    this.#overdue.delete(ino);
    for (const attempt of [...this.#waiting]) attempt();
  }

  /** The last operation that the index may apply, given that the log is durable up to `durable`. */
  applicable(durable: number): number {
    this.#released = this.#released.filter(({ to }) => to > durable);
    return Math.min(durable, this.#released.at(0)?.from ?? this.#from ?? Infinity);
  }

  /** Called when a caller waits for the index to reach this operation. */
  need(number: number): void {
    if (number > (this.#from ?? Infinity)) this.#settle(this.#synced);
  }

  /** The operation that the index must have before an exchange begins. */
  beforeExchange(): number {
    // Nothing was withheld while there were no peers, so the index may be ahead of synced writes.
    if (this.#from === undefined) this.#settle(this.#synced);
    return this.#from ?? this.#options.last();
  }

  /**
   * Calls `hold` when it is time to merge other replicas' changes. All unsettled writes become versions then.
   */
  beforeReceiving(hold: () => void): void {
    const dueMs = this.#written.size === 0 ? 0 : Math.min(this.#allowedMs(), this.#lastMs + RECEIVE_MS);
    this.#betweenTransactions(dueMs - performance.now(), () => {
      if (this.#written.size > 0) this.#count();
      hold();
    });
  }

  /** Schedules the next versions. Also call it when peers connect. */
  schedule(): void {
    if (!this.#options.isFollowed()) return;
    if (this.#synced.size > 0 && !this.#isSyncedDue) {
      this.#isSyncedDue = true;
      this.#betweenTransactions(Math.max(CLOSE_MS, this.#allowedMs() - performance.now()), () => {
        this.#isSyncedDue = false;
        this.#settle(this.#synced);
        this.schedule();
      });
    }
    if (this.#written.size > 0 && !this.#isUnsyncedDue) {
      this.#isUnsyncedDue = true;
      this.#betweenTransactions(Math.max(INTERVAL_MS, this.#unsyncedMs() - performance.now()), () => {
        this.#isUnsyncedDue = false;
        if (this.#unsyncedMs() <= performance.now()) this.#settle(this.#written.keys());
        this.schedule();
      });
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#waiting.clear();
    for (const timer of this.#timers) clearTimeout(timer);
  }

  #settle(which: Iterable<number>): void {
    const inos = [...which];
    if (inos.length === 0) return;
    this.#count();
    try {
      this.files?.settle(inos);
    } catch (thrown) {
      if (!(thrown instanceof NineError)) throw thrown;
      // The log refuses operations, as on a full disk. The removals that make room must not be withheld.
      this.#release();
    }
  }

  #release(): void {
    const from = this.#from;
    const to = this.#options.last();
    this.#from = undefined;
    if (from === undefined || to <= from + 1) return;
    this.#released.push({ from, to });
    this.#options.onReleased(from, to);
  }

  /** Takes a token from the bucket. */
  #count(): void {
    const nowMs = this.#lastMs = performance.now();
    this.#restedMs = Math.min(Math.max(this.#restedMs, nowMs) + INTERVAL_MS, nowMs + BURST * INTERVAL_MS);
  }

  #allowedMs(): number {
    return this.#restedMs - (BURST - 1) * INTERVAL_MS;
  }

  #unsyncedMs(): number {
    return (this.#written.values().next().value ?? Infinity) + UNSYNCED_MS;
  }

  /**
   * Calls `act` after a delay, if possible while no database is in a transaction. A program on another
   * replica would roll back a half-finished transaction, and so cause a conflict.
   */
  #betweenTransactions(delayMs: number, act: () => void): void {
    if (delayMs > 0) return this.#after(delayMs, () => this.#betweenTransactions(0, act));
    const endMs = performance.now() + TRANSACTION_MS;
    const attempt = () => {
      const busy = this.files?.inTransaction().filter((ino) => !this.#overdue.has(ino)) ?? [];
      if (busy.length > 0 && performance.now() < endMs || !this.#waiting.delete(attempt)) return;
      for (const ino of busy) this.#overdue.add(ino);
      act();
    };
    const poll = () => {
      if (this.#waiting.has(attempt)) attempt();
      if (this.#waiting.has(attempt)) this.#after(POLL_MS, poll);
    };
    this.#waiting.add(attempt);
    poll();
  }

  #after(ms: number, act: () => void): void {
    if (this.#isClosed) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      act();
    }, ms);
    this.#timers.add(timer);
  }
}
