import { backOffMs } from "../../os/mod.ts";
import type { Key } from "../member/mod.ts";

const FIRST_MS = 500;
const LAST_MS = 30_000;
/** What lasted so long was no failure to begin with, ms. */
const HELD_MS = 10_000;

/** Does something with each member that is there, again and again: it ends with the connection. */
export class Redial {
  readonly #stops = new Map<Key, AbortController>();

  /** `act` resolves or rejects when the connection that it has made has ended. */
  constructor(readonly act: (key: Key, signal: AbortSignal) => Promise<void>) {}

  /** Does nothing for one that it is doing that with. */
  start(key: Key): void {
    if (this.#stops.has(key)) return;
    const stop = new AbortController();
    this.#stops.set(key, stop);
    void this.#run(key, stop.signal);
  }

  /** From now on it does that with these, and with nobody else. */
  only(keys: readonly Key[]): void {
    for (const key of [...this.#stops.keys()]) if (!keys.includes(key)) this.stop(key);
    for (const key of keys) this.start(key);
  }

  stop(key: Key): void {
    this.#stops.get(key)?.abort();
    this.#stops.delete(key);
  }

  close(): void {
    for (const key of [...this.#stops.keys()]) this.stop(key);
  }

  async #run(key: Key, signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      const started = performance.now();
      // Why it failed is told by who connects.
      await this.act(key, signal).catch(() => {});
      if (signal.aborted) return;
      failures = performance.now() - started > HELD_MS ? 1 : failures + 1;
      // Two that lost each other do not call at the same moment for ever.
      await pause(
        backOffMs({ firstMs: FIRST_MS, lastMs: LAST_MS }, failures) * (0.5 + Math.random()),
        signal,
      );
    }
  }
}

export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((done) => {
    const timer = setTimeout(done, ms);
    signal.addEventListener("abort", () => (clearTimeout(timer), done()), { once: true });
  });
}
