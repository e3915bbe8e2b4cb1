/** A single exchange fails whenever a peer restarts, and an intermediate step of one also ends unfinished. */
const FAILURES_MIN = 3;
const LASTING_MS = 30_000;

/** Reports once that the exchanges with a peer keep failing, and once that they work again, so that a log stays short. */
export class LastingFailures {
  readonly #streaks = new Map<string, { readonly sinceMs: number; count: number; isReported: boolean }>();

  /** `news` ends a sentence that begins with "The exchange". */
  constructor(readonly report: (key: string, news: string) => void) {}

  failed(key: string, reason: string | undefined, nowMs: number): void {
    const streak = this.#streaks.getOrInsert(key, { sinceMs: nowMs, count: 0, isReported: false });
    streak.count++;
    if (streak.isReported || streak.count < FAILURES_MIN || nowMs - streak.sinceMs < LASTING_MS) return;
    streak.isReported = true;
    this.report(
      key,
      `keeps failing: ${reason ?? "It ends before the copies are equal"}. See lux9 mesh status`,
    );
  }

  succeeded(key: string): void {
    if (this.#streaks.get(key)?.isReported) this.report(key, "works again");
    this.#streaks.delete(key);
  }
}
