import type { Log } from "../../log/mod.ts";
import type { NineError } from "../../../os/mod.ts";
import type { FreeSpace } from "./free_space.ts";
import type { IndexProgress } from "../index/index_progress.ts";

/** The logs shrink after this long without a change, if they have grown by GROWN_BYTES. */
const QUIET_MS = 2000;
const GROWN_BYTES = 1024 * 1024;
/** How often to check whether the files that wait in the log have room now. */
const RESUME_MS = 1000;
/** A shorter log is not worth a new segment when a volume opens, rests or closes. */
const KEPT_BYTES = 256 * 1024;

export interface LogShrinkerOptions {
  readonly log: Log;
  readonly space: FreeSpace;
  readonly progress: IndexProgress;
  /** Settles all written files. */
  settle(): void;
  /** Asks the Worker to checkpoint the database and truncate its WAL. */
  begin(): void;
  /** Tells the Worker that files of the log were removed. */
  dropped(): void;
}

/**
 * Frees the space of the operation log and of SQLite's WAL, when the volume is quiet or the disk is nearly
 * full.
 */
export class LogShrinker {
  readonly #options: LogShrinkerOptions;
  #running: Promise<void> | undefined;
  #done: PromiseWithResolvers<void> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #needless = 0;
  /** The first unsettled write, from which on the log is kept. */
  #pinned = Infinity;
  /** The size that the log kept for that reason after the last shrink. */
  #leftBytes = 0;
  #resuming: Promise<void> | undefined;
  #resumedMs = -Infinity;
  #isClosed = false;

  constructor(options: LogShrinkerOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /**
   * A promise that changes must wait for on a nearly full disk. It never rejects, because removing a file
   * must always work. `owedMax` does the same for a cache, whose small writes lie in both the log and the packs.
   */
  relief(owedMax = Infinity): Promise<void> | undefined {
    const { space, progress } = this.#options;
    if (progress.stuck !== undefined) return undefined;
    if (!space.isTight && space.owed <= Math.max(owedMax, GROWN_BYTES)) return this.#resume();
    // After a failure the log keeps its records, and a change that finds no room gets its own error.
    return (this.#running ?? this.shrink(true)).catch(() => {});
  }

  /** `settles`: files that are being written get a version first, since the log is kept from their first write on. */
  shrink(settles: boolean): Promise<void> {
    const before = this.#running;
    const running = this.#running = this.#shrink(settles, before).finally(() => {
      if (this.#running === running) this.#running = undefined;
      this.#watch();
    });
    return running;
  }

  /** The Worker has applied operations, and those up to `needless` are durable in the database. */
  applied(needless: number, pinned = Infinity): void {
    if (pinned > this.#pinned) this.#leftBytes = 0;
    this.#pinned = pinned;
    this.#options.log.drop(this.#needless = needless);
    this.#watch();
  }

  /** For a volume whose Worker has ended: everything up to `needless` is durable in the database. */
  async dropAll(needless = this.#needless): Promise<void> {
    // A log that fails to shrink does no harm.
    if (this.#options.log.bytes > KEPT_BYTES) await this.#options.log.shrink(needless).catch(() => {});
  }

  done(): void {
    this.#done?.resolve();
  }

  fail(error: NineError): void {
    this.#done?.reject(error);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Files that wait in the log get their versions before a change can replace them. */
  #resume(): Promise<void> | undefined {
    const { space } = this.#options;
    // A disk can refuse writes although it reports room, so changes pass between two tries.
    const isDue = space.waiting.size > 0 && performance.now() > this.#resumedMs + RESUME_MS;
    if (!isDue || !space.canResume) return undefined;
    return this.#resuming ??= this.shrink(true).catch(() => {}).finally(() => {
      this.#resuming = undefined;
      this.#resumedMs = performance.now();
    });
  }

  async #shrink(settles: boolean, before: Promise<void> | undefined): Promise<void> {
    const { log, space, progress, settle, begin, dropped } = this.#options;
    // The earlier run's error goes to its own caller.
    if (before !== undefined) await before.catch(() => {});
    const { owed } = space;
    try {
      if (settles) settle();
      await progress.caughtUp(log.last);
      progress.checkAlive();
      if (this.#isClosed) return;
      this.#done = Promise.withResolvers();
      begin();
      await this.#done.promise;
      await log.shrink(this.#needless);
      if (!this.#isClosed) dropped();
    } finally {
      // Also after a failure, or every change would try again.
      if (settles || this.#needless === log.last) space.owed -= owed;
      this.#leftBytes = log.bytes;
    }
  }

  #watch(): void {
    const { log, space } = this.#options;
    clearTimeout(this.#timer);
    this.#leftBytes = Math.min(this.#leftBytes, log.bytes);
    const isWaiting = space.waiting.size > 0;
    if (this.#isClosed || this.isRunning || !isWaiting && log.bytes < this.#leftBytes + GROWN_BYTES) return;
    this.#timer = setTimeout(() => void this.#whenQuiet(isWaiting), isWaiting ? RESUME_MS : QUIET_MS);
  }

  async #whenQuiet(isWaiting: boolean): Promise<void> {
    try {
      if (isWaiting && !this.#options.space.canResume) this.#watch();
      else await this.shrink(isWaiting);
    } catch {
      // The Worker's failures are reported as trouble.
    }
  }
}
