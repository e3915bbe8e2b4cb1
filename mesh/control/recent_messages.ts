/** A message is repeated after this long. */
const AGAIN_MS = 10 * 60_000;
const TEXTS_MAX = 1000;

/** Suppresses repeated log messages: a retry loop fails for the same reason each time. */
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
