/** The delay that bulk may add to the shortest round trip, as in LEDBAT (RFC 6817). */
const QUEUE_MS = 100;

/**
 * The bytes that a sender may have under way: enough to fill the path, and too few to fill its queues. Small messages on the
 * same path then need not wait long behind bulk.
 */
export class DelayWindow {
  bytes: number;
  /** The last round trip. */
  roundTripMs = 0;
  #shortestMs = Infinity;

  constructor(readonly bytesMin: number, readonly bytesMax: number) {
    this.bytes = 2 * bytesMin;
  }

  /** `count` bytes were confirmed after `ms`. `underWay` includes them: a window that is not used does not grow. */
  confirmed(count: number, ms: number, underWay: number): void {
    this.roundTripMs = ms;
    this.#shortestMs = Math.min(this.#shortestMs, ms);
    if (ms > this.#shortestMs + QUEUE_MS) this.bytes = Math.max(this.bytesMin, this.bytes - (count >> 1));
    else if (underWay >= this.bytes / 4) this.bytes = Math.min(this.bytesMax, this.bytes + count);
  }
}
