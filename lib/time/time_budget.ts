/** The part of the isolate's time that one sender gets in the long run. */
const SHARE = 0.1;
/** The time that a sender may take at once after a rest. */
const BURST_MS = 100;
/** The cost of reading a message, beside the work that is measured. */
const MESSAGE_MS = 0.1;
/** On a busy machine, work looks longer than it was. An honest sender is not to wait long for that. */
const WAIT_MS_MAX = 500;

/** Bounds the time that the messages of one sender take from the main isolate: a flood is read slowly. */
export class TimeBudget {
  /** When all that was spent is paid for, by performance.now(). */
  #paidMs = -Infinity;

  /** Handles a message. Resolves when the next one may be read; undefined where that is now. */
  spend(handle: () => void): Promise<void> | undefined {
    const startMs = performance.now();
    handle();
    const nowMs = performance.now();
    const fromMs = Math.max(this.#paidMs, nowMs - BURST_MS / SHARE);
    this.#paidMs = Math.min(fromMs + (nowMs - startMs + MESSAGE_MS) / SHARE, nowMs + WAIT_MS_MAX);
    if (this.#paidMs > nowMs) return new Promise((next) => setTimeout(next, this.#paidMs - nowMs));
  }
}
