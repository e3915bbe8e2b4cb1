import { within } from "../../../lib/async/pause.ts";

/**
 * How long listings may wait for results: a share of the time that goes by, saved up to a bound. So `ls -l` shows the
 * lengths of what is quickly computed, and a folder of slow recipes is listed all the same.
 */
export class WaitBudget {
  #leftMs: number;
  #at: number;

  /** `now` is in milliseconds, from any start. */
  constructor(
    readonly savedMsMax: number,
    readonly onceMsMax: number,
    readonly share: number,
    readonly now: () => number = () => performance.now(),
  ) {
    this.#leftMs = savedMsMax;
    this.#at = now();
  }

  /** Waits for a promise as long as the budget lasts; undefined where it ran out first. */
  async wait<T>(promise: Promise<T>): Promise<T | undefined> {
    const start = this.#refill();
    const limitMs = Math.min(this.onceMsMax, this.#leftMs);
    if (limitMs < 1) return undefined;
    try {
      return await within(limitMs, promise);
    } finally {
      this.#leftMs = Math.max(0, this.#leftMs - (this.now() - start));
    }
  }

  /** Whether enough time is left to start a run. */
  get isLeft(): boolean {
    this.#refill();
    return this.#leftMs >= 1;
  }

  #refill(): number {
    const now = this.now();
    this.#leftMs = Math.min(this.savedMsMax, this.#leftMs + (now - this.#at) * this.share);
    this.#at = now;
    return now;
  }
}
