/** The most runs that are remembered for one key. */
const RUNS_MAX = 8;
/** Two runs count as twins for this long after both last answered. */
const TWINS_MS = 60_000;

/**
 * Tells whether two processes use one member's key, as a home and its copy do. Each names its run by a random number. Two runs
 * overlap if each has answered a ping that left after the other was known: a restart never looks so, however late bytes are read.
 */
export class Twins {
  readonly #runs = new Map<string, { readonly knownAt: number; answeredAt: number }>();

  met(run: string, now: number): void {
    if (this.#runs.has(run)) return;
    if (this.#runs.size >= RUNS_MAX) this.#runs.delete(this.#runs.keys().next().value!);
    this.#runs.set(run, { knownAt: now, answeredAt: -Infinity });
  }

  answered(run: string, sentAt: number): void {
    const known = this.#runs.get(run);
    if (known) known.answeredAt = Math.max(known.answeredAt, sentAt);
  }

  areSeen(now: number): boolean {
    const recent = [...this.#runs.values()].filter(({ answeredAt }) => now - answeredAt < TWINS_MS);
    return recent.some((a) =>
      recent.some((b) => a !== b && a.answeredAt > b.knownAt && b.answeredAt > a.knownAt)
    );
  }
}
