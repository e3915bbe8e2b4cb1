import { NineError } from "../../os/mod.ts";
import type { Log } from "../log/mod.ts";

/** How long a batch stays open for more operations, by default. */
const GATHER_MS = 50;
/** While peers wait for changes, a batch ends after this long without a new operation. */
const QUIET_MS = 3;
/** But batches end at most this often, because each is a transaction. */
const HURRIED_MS = 20;
/**
 * A batch of this many operations is a burst, as from `tar -x`. It is synced as usual, but applied only when
 * the burst ends. Through 9pfuse, `rm -r` makes only about 20 operations in a batch.
 */
const BURST_OPERATIONS = 10;
/** A burst is applied after this long even if it continues. */
const BURST_MS_MAX = 2000;
/** The delay before a failed sync is retried. */
const RETRY_MS = 500;

export interface GroupCommitOptions {
  readonly log: Log;
  /** How long an operation waits for others to join its batch. The default is 50 ms. */
  readonly gatherMs: number | undefined;
  /** Called when the operations up to `last` are durable and should be applied. */
  onSynced(last: number): void;
  onError(error: NineError): void;
}

/**
 * Collects logged operations into batches, which are synced and applied together. A sync and a transaction
 * cost far more than an append, so sharing them makes small writes fast.
 */
export class GroupCommit {
  readonly #options: GroupCommitOptions;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  /** Set while peers are waiting for changes. */
  isHurried = false;
  #beganMs = 0;
  #lastAppendMs = 0;
  #flushedMs = 0;
  /** The last operation of the previous batch. */
  #lastBatchEnd: number;
  /** The start of the current burst. */
  #burstBeganMs: number | undefined;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
    this.#lastBatchEnd = options.log.last;
  }

  /** Opens a batch unless one is open. Call it after appending an operation. */
  begin(): void {
    if (this.isHurried) this.#lastAppendMs = performance.now();
    if (this.#timer !== undefined) return;
    const gatherMs = this.#options.gatherMs ?? GATHER_MS;
    this.#beganMs = this.#lastAppendMs;
    this.#timer = this.isHurried
      ? setTimeout(() => this.#whenQuiet(), Math.min(QUIET_MS, gatherMs))
      : setTimeout(() => this.#endBatch(), gatherMs);
  }

  /** Waits for a pause, because saving one file takes several operations in quick succession. */
  #whenQuiet(): void {
    const nowMs = performance.now();
    const dueMs = Math.min(
      this.#beganMs + (this.#options.gatherMs ?? GATHER_MS),
      Math.max(this.#lastAppendMs + QUIET_MS, this.#flushedMs + HURRIED_MS),
    );
    if (nowMs >= dueMs) void this.flush();
    else this.#timer = setTimeout(() => this.#whenQuiet(), dueMs - nowMs);
  }

  /**
   * Defers applying during a burst: it costs more than the operations did, and would slow the program that
   * makes them.
   */
  #endBatch(): void {
    const { log } = this.#options;
    const nowMs = performance.now();
    const isBurst = !this.isHurried && log.last - this.#lastBatchEnd >= BURST_OPERATIONS;
    this.#lastBatchEnd = log.last;
    this.#burstBeganMs = isBurst ? this.#burstBeganMs ?? nowMs : undefined;
    void this.#sync(!isBurst || nowMs - this.#burstBeganMs! > BURST_MS_MAX);
  }

  /** Ends the batch now: syncs the log, and has its operations applied. */
  flush(): Promise<void> {
    return this.#sync(true);
  }

  /** Syncs the log, and schedules another batch if work remains. A failure is reported and retried. */
  async #sync(shouldApply: boolean): Promise<void> {
    const { log, onSynced, onError } = this.#options;
    clearTimeout(this.#timer);
    if (this.isHurried) this.#flushedMs = performance.now();
    let nextMs = this.isHurried ? HURRIED_MS : this.#options.gatherMs ?? GATHER_MS;
    try {
      await log.sync();
      if (shouldApply) onSynced(log.synced);
    } catch (thrown) {
      // `close` syncs too and reports its own failure. A failure after `abandon` does not matter.
      if (this.#isClosed) return;
      onError(thrown instanceof NineError ? thrown : new NineError("EIO", String(thrown)));
      nextMs = RETRY_MS;
    }
    if (this.#isClosed) return;
    // Operations that were appended during the sync have no timer yet.
    const hasWorkLeft = log.synced < log.last || !shouldApply;
    clearTimeout(this.#timer);
    this.#timer = hasWorkLeft ? setTimeout(() => this.#endBatch(), nextMs) : undefined;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
