/** After so long it is worth saying again, ms. */
const AGAIN_MS = 10 * 60_000;
const TEXTS_MAX = 1000;

/** What is tried again and again fails for the same reason, which is said once in a while. */
export class RecentMessages {
  readonly #recentMs = new Map<string, number>();

  isNew(text: string, nowMs: number = performance.now()): boolean {
    const told = this.#recentMs.get(text);
    if (told !== undefined && nowMs < told + AGAIN_MS) return false;
    if (this.#recentMs.size >= TEXTS_MAX) this.#recentMs.clear();
    this.#recentMs.set(text, nowMs);
    return true;
  }
}
