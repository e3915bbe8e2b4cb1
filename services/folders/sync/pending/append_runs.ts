import { PERIOD_MS, REST_MS } from "./busy_rules.ts";

/**
 * Follows the files that were closed when they were sent with new contents. A program may open such a file again for each piece
 * that it appends, and then only a run of appends without a rest shows that it is still being written. All times are mtimes.
 */
export class AppendRuns {
  /** The run that was written to last comes last. */
  readonly #runs = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();

  begin(path: string, writtenMs: number): void {
    this.#runs.set(path, { firstMs: writtenMs, lastMs: writtenMs });
  }

  /** Call at each look at a file. Returns how long its run has lasted, or undefined if it has none or has rested since. */
  follow(path: string, writtenMs: number): number | undefined {
    const run = this.#runs.get(path);
    if (run === undefined) return undefined;
    this.#runs.delete(path);
    if (Math.abs(writtenMs - run.lastMs) >= REST_MS) return undefined;
    this.#runs.set(path, { firstMs: run.firstMs, lastMs: writtenMs });
    return writtenMs - run.firstMs;
  }

  forget(path: string): void {
    this.#runs.delete(path);
  }

  /** Forgets the runs that have long ended. */
  expire(nowMs: number): void {
    for (const [path, { lastMs }] of this.#runs) {
      if (Math.abs(nowMs - lastMs) < PERIOD_MS) return;
      this.#runs.delete(path);
    }
  }
}
