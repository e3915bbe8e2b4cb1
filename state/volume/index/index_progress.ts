import { Errno, type NineError } from "../../../9p/mod.ts";
import type { Log } from "../../log/mod.ts";
import type { IndexReader } from "../../store/mod.ts";
import { usableMemoryBytes } from "../../../lib/usable_memory.ts";

/**
 * Backpressure: changes wait above this many unapplied operations or bytes of log. An operation takes about
 * 500 bytes of memory.
 */
const BEHIND_MAX = 50_000;
/**
 * The bound while no peer waits for the changes, so that a large tree goes in or out at the speed of the log. It is also what a
 * snapshot, a stop or the start after a crash may have to wait for.
 */
const BEHIND_ALONE_MAX = 200_000;
/** The memory that a machine must have for that. */
const ALONE_MEMORY_BYTES_MIN = 2 * 1000 ** 3;
/**
 * Changes resume at this fraction of the limit, so that clients on a slow machine do not wait half a minute
 * for a reply.
 */
const RESUME_PART = 0.95;
/** A whole file takes the memory of so many other operations. */
const FILE_WEIGHT = 4;
const BEHIND_BYTES_MAX = 1024 ** 3;

export interface IndexProgressOptions {
  readonly log: Log;
  /** The index as of its last renewal. */
  index(): IndexReader;
  /** Syncs the log, and has it applied at least up to this operation. */
  flush(number: number): Promise<void>;
  /** Changes wait above this many unapplied operations. The default depends on `isFollowed`. */
  readonly behindMax: number | undefined;
  /** Whether peers wait for changes. */
  isFollowed(): boolean;
  readonly memoryBytes?: () => number;
  /** Called once for each problem. */
  onError(message: string): void;
}

/**
 * Tracks how far the Worker has applied the log to the index, who waits for that, and any error that blocks
 * it.
 */
export class IndexProgress {
  /** The number of the last operation with a whole file. */
  lastFile = 0;
  readonly #options: IndexProgressOptions;
  #whenApplied: (() => void)[] = [];
  #memoryBytes: number | undefined;
  #stuck: NineError | undefined;
  /** The error from the last attempt to start the Worker, until one succeeds. */
  #unstarted: NineError | undefined;

  constructor(options: IndexProgressOptions) {
    this.#options = options;
  }

  /** The error that blocks applying, such as a full disk. */
  get stuck(): NineError | undefined {
    return this.#stuck;
  }

  /** Throws if no Worker can run: a request would otherwise wait in the log until the next start. */
  checkAlive(): void {
    if (this.#unstarted !== undefined) throw this.#unstarted;
  }

  /** A promise that changes must wait for if the index is too far behind. Throws if it cannot catch up. */
  behind(): Promise<void> | undefined {
    const { log } = this.#options;
    // Files can be removed while the Worker waits for room.
    if (this.#unstarted?.errno !== Errno.ENOSPC) this.checkAlive();
    const { applied } = this.#options.index();
    const weight = this.lastFile > applied ? FILE_WEIGHT : 1;
    const behindMax = this.#options.behindMax ??
      ((log.last - applied) * weight > BEHIND_MAX && this.#mayRunAhead() ? BEHIND_ALONE_MAX : BEHIND_MAX) /
        weight;
    const isBehind = log.last - applied > behindMax;
    const isLong = log.bytes > BEHIND_BYTES_MAX && applied < log.last;
    if (!isBehind && !isLong) return undefined;
    // If the index cannot catch up, as on a full disk, refuse further changes.
    if (this.#stuck !== undefined) throw this.#stuck;
    // A few operations may be large. Once all are applied, more waiting does not shorten the log.
    return this.caughtUp(isBehind ? log.last - Math.floor(behindMax * RESUME_PART) : log.last);
  }

  #mayRunAhead(): boolean {
    this.#memoryBytes ??= (this.#options.memoryBytes ?? usableMemoryBytes)();
    return this.#memoryBytes >= ALONE_MEMORY_BYTES_MIN && !this.#options.isFollowed();
  }

  /** Resolves when the index has every operation up to `number`. */
  async caughtUp(number: number): Promise<void> {
    const { index, flush } = this.#options;
    if (index().applied < number) await flush(number);
    while (index().applied < number) {
      if (this.#stuck !== undefined) throw this.#stuck;
      await new Promise<void>((wake) => this.#whenApplied.push(wake));
    }
  }

  started(): void {
    this.#unstarted = this.#stuck = undefined;
  }

  /** Call when the Worker failed to start. It is retried. */
  unstarted(error: NineError): void {
    this.#unstarted = error;
  }

  /** Call when the Worker has applied something, which clears the error. */
  unstuck(): void {
    this.#stuck = undefined;
  }

  reportError(error: NineError): void {
    if (this.#stuck?.message !== error.message) this.#options.onError(error.message);
    this.#stuck = error;
    this.wake();
  }

  /** Wakes all waiters, which check the index again. */
  wake(): void {
    const waiting = this.#whenApplied;
    this.#whenApplied = [];
    for (const wake of waiting) wake();
  }
}
