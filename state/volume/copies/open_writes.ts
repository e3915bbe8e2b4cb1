import { NineError } from "../../../9p/mod.ts";
import type { FileUse } from "../../store/mod.ts";

/** Most programs close a file right after fsync(2), which makes the version. */
const CLOSE_MS = 50;
/** Files that are written all the time get a version this often, after a burst of so many. */
const INTERVAL_MS = 2000;
const BURST = 8;
/** Taking in changes makes versions too, which the other copy then takes in: two busy copies do that this often. */
const RECEIVE_MS = 1000;
/** Writes that nobody syncs wait as long as Linux keeps them in memory. */
const UNSYNCED_MS = 30_000;
/** How long a version waits for the end of a database transaction, and how often it looks. */
const TRANSACTION_MS = 1000;
const POLL_MS = 5;

/** What the file server knows of its open files. */
export interface OpenFiles {
  /** Logs a version of each. */
  settle(inos: readonly number[]): void;
  /** The databases that are in a transaction with a rollback journal. */
  inTransaction(): number[];
  uses(): Map<number, FileUse>;
}

export interface OpenWritesOptions {
  /** The number of the last operation in the log. */
  last(): number;
  /** Whether other copies wait for what changes here. */
  isFollowed(): boolean;
  /** The operations after `from` are released, and must be applied in one transaction up to `to`. */
  onReleased(from: number, to: number): void;
}

/**
 * Decides when writes to files that stay open become versions, which is how they reach other copies.
 *
 * Another copy must never show an operation without the writes that were synced before it: no disk would, after a loss of
 * power. A version at each fsync(2) would cost without bound. So from an fsync(2) on, operations are withheld from the index
 * until all synced files have a version, and then applied together.
 */
export class OpenWrites {
  files: OpenFiles | undefined;
  readonly #options: OpenWritesOptions;
  /** Files with writes that are in no version, and since when, the oldest first. */
  readonly #written = new Map<number, number>();
  readonly #synced = new Set<number>();
  /** Operations after this one are withheld. */
  #from: number | undefined;
  /** Released operations of which the last is not durable yet. */
  #released: { readonly from: number; readonly to: number }[] = [];
  #lastMs = -Infinity;
  /** From then on a whole burst is allowed again. */
  #restedMs = -Infinity;
  /** Databases whose transaction was waited for in vain. */
  readonly #overdue = new Set<number>();
  /** Each tries to run something that waits for the end of transactions. */
  readonly #waiting = new Set<() => void>();
  readonly #timers = new Set<ReturnType<typeof setTimeout>>();
  #isSyncedDue = false;
  #isUnsyncedDue = false;
  #isClosed = false;

  constructor(options: OpenWritesOptions) {
    this.#options = options;
  }

  /** The file has its first write since its last version. */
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

  /** A version of the file is in the log, or the file is gone. */
  settled(ino: number): void {
    this.#written.delete(ino);
    if (this.#synced.delete(ino) && this.#synced.size === 0) this.#release();
  }

  /** Nobody has a lock on the file at this moment, which may be short. */
  unlocked(ino: number): void {
    this.#overdue.delete(ino);
    for (const attempt of [...this.#waiting]) attempt();
  }

  /** Up to which operation the index may go, when the log is durable up to `durable`. */
  applicable(durable: number): number {
    this.#released = this.#released.filter(({ to }) => to > durable);
    return Math.min(durable, this.#released.at(0)?.from ?? this.#from ?? Infinity);
  }

  /** Somebody waits until the index has that operation. */
  need(number: number): void {
    if (number > (this.#from ?? Infinity)) this.#settle(this.#synced);
  }

  /** The operation that the index must have before an exchange begins. */
  beforeExchange(): number {
    // Without other copies nothing was withheld, so the index may be ahead of synced writes.
    if (this.#from === undefined) this.#settle(this.#synced);
    return this.#from ?? this.#options.last();
  }

  /** Calls `hold` when changes of other copies may come in. All writes get versions then. */
  beforeReceiving(hold: () => void): void {
    const dueMs = this.#written.size === 0 ? 0 : Math.min(this.#allowedMs(), this.#lastMs + RECEIVE_MS);
    this.#betweenTransactions(dueMs - performance.now(), () => {
      if (this.#written.size > 0) this.#count();
      hold();
    });
  }

  /** Plans the next versions; also to be called when other copies begin to follow. */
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
      // The log takes nothing, as on a full disk. The removals that make room must not be withheld.
      this.#release();
    }
  }

  #release(): void {
    const [from, to] = [this.#from, this.#options.last()];
    this.#from = undefined;
    if (from === undefined || to <= from + 1) return;
    this.#released.push({ from, to });
    this.#options.onReleased(from, to);
  }

  /** Versions are made now. */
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
   * Calls `act` after a delay, and if possible while no database is in a transaction. A program on another copy would roll half
   * of one back, and so cause a conflict.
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
