/**
 * An amount per period, of which one period's worth can be saved up. This is the virtual scheduling form of a token
 * bucket: it keeps the moment up to which the amounts taken are paid for.
 */
export class Rate {
  #paidMs = -Infinity;

  constructor(readonly amount: number, readonly periodMs: number) {}

  /** A bucket that holds `burst` tokens, and gains `rate` tokens a second. */
  static perSecond({ rate, burst }: { readonly rate: number; readonly burst: number }): Rate {
    return new Rate(burst, burst / rate * 1000);
  }

  /** Takes `amount` if that needs no waiting, and says whether it did. */
  tryTake(amount: number, nowMs: number): boolean {
    if (this.dueMs(amount, nowMs) > nowMs) return false;
    this.take(amount, nowMs);
    return true;
  }

  /** When `amount` may be taken by somebody who has waited since `sinceMs`. Waiting pays for more than can be saved up. */
  dueMs(amount: number, sinceMs: number): number {
    return Math.max(this.#paidMs, sinceMs - this.periodMs) + amount * this.periodMs / this.amount;
  }

  /** Before its due time, this makes a debt that later takers wait for. A negative amount is a refund. */
  take(amount: number, sinceMs: number): void {
    this.#paidMs = this.dueMs(amount, sinceMs);
  }
}
