import { NineError } from "../../9p/mod.ts";
import type { Log } from "../log/mod.ts";

const GATHER_MS = 50;
/** Where other copies wait for changes, it ends as soon as nothing came for so long. */
const QUIET_MS = 3;
/** But not more often than this: each end of it is a transaction. */
const HURRIED_MS = 20;
/** So many operations in one gathering are a burst, as of `tar -x`. They are made durable as any, and applied when it ends. */
const BURST_OPERATIONS = 50;
/** Or after so long, ms. */
const BURST_MS_MAX = 2000;
/** Until the log is synced again where that failed. */
const RETRY_MS = 500;

export interface GatheringOptions {
  readonly log: Log;
  /** How long an operation waits for others; 50 ms. */
  readonly gatherMs: number | undefined;
  /** Told up to which operation all are durable, and are to be applied. */
  onSynced(last: number): void;
  onTrouble(error: NineError): void;
}

/** Operations of the log that wait for others, until all are made durable and applied together. */
export class Gathering {
  readonly #options: GatheringOptions;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  /** Other copies are there, which wait for what changes. */
  isHurried = false;
  #beganMs = 0;
  #lastMs = 0;
  #flushedMs = 0;
  /** The last operation of the last gathering. */
  #gathered: number;
  /** When the burst began that is going on. */
  #burstMs: number | undefined;

  constructor(options: GatheringOptions) {
    this.#options = options;
    this.#gathered = options.log.last;
  }

  /** An operation was appended. */
  begin(): void {
    if (this.isHurried) this.#lastMs = performance.now();
    if (this.#timer !== undefined) return;
    const gatherMs = this.#options.gatherMs ?? GATHER_MS;
    this.#beganMs = this.#lastMs;
    this.#timer = this.isHurried
      ? setTimeout(() => this.#whenQuiet(), Math.min(QUIET_MS, gatherMs))
      : setTimeout(() => this.#whenGathered(), gatherMs);
  }

  /** A file that is saved is some operations, one close after the other. */
  #whenQuiet(): void {
    const nowMs = performance.now();
    const dueMs = Math.min(
      this.#beganMs + (this.#options.gatherMs ?? GATHER_MS),
      Math.max(this.#lastMs + QUIET_MS, this.#flushedMs + HURRIED_MS),
    );
    if (nowMs >= dueMs) void this.flush();
    else this.#timer = setTimeout(() => this.#whenQuiet(), dueMs - nowMs);
  }

  /** Applying takes more time than the operations did, and would take it from the program that makes them. */
  #whenGathered(): void {
    const { log } = this.#options;
    const nowMs = performance.now();
    const isBurst = !this.isHurried && log.last - this.#gathered >= BURST_OPERATIONS;
    this.#gathered = log.last;
    this.#burstMs = isBurst ? this.#burstMs ?? nowMs : undefined;
    void this.#sync(!isBurst || nowMs - this.#burstMs! > BURST_MS_MAX);
  }

  /** Waits for no others. */
  flush(): Promise<void> {
    return this.#sync(true);
  }

  async #sync(applies: boolean): Promise<void> {
    const { log, onSynced, onTrouble } = this.#options;
    clearTimeout(this.#timer);
    if (this.isHurried) this.#flushedMs = performance.now();
    let nextMs = this.isHurried ? HURRIED_MS : this.#options.gatherMs ?? GATHER_MS;
    try {
      await log.sync();
      if (applies) onSynced(log.synced);
    } catch (thrown) {
      // `close` syncs as well, and says what fails; what was abandoned meanwhile is no trouble.
      if (this.#isClosed) return;
      onTrouble(thrown instanceof NineError ? thrown : new NineError("EIO", String(thrown)));
      nextMs = RETRY_MS;
    }
    if (this.#isClosed) return;
    // What was appended meanwhile had no timer of its own.
    const isLeft = log.synced < log.last || !applies;
    clearTimeout(this.#timer);
    this.#timer = isLeft ? setTimeout(() => this.#whenGathered(), nextMs) : undefined;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
