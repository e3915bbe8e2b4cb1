import { backOffMs } from "../../os/mod.ts";
import { pause } from "../async/pause.ts";

const FIRST_MS = 500;
const LAST_MS = 30_000;
/** A connection that lasted this long resets the back-off. */
const HELD_MS = 10_000;

/** Keeps a connection to each of some peers: dials again, with back-off, whenever one ends. */
export class Redial {
  readonly #stops = new Map<string, AbortController>();

  /** `act` dials, and settles when that connection has ended. */
  constructor(readonly act: (key: string, signal: AbortSignal) => Promise<void>) {}

  /** Does nothing if this peer is already being redialled. */
  start(key: string): void {
    if (this.#stops.has(key)) return;
    const stop = new AbortController();
    this.#stops.set(key, stop);
    void this.#run(key, stop.signal);
  }

  /** Redials these peers, and stops redialling all others. */
  only(keys: readonly string[]): void {
    for (const key of [...this.#stops.keys()]) if (!keys.includes(key)) this.stop(key);
    for (const key of keys) this.start(key);
  }

  stop(key: string): void {
    this.#stops.get(key)?.abort();
    this.#stops.delete(key);
  }

  close(): void {
    for (const key of [...this.#stops.keys()]) this.stop(key);
  }

  async #run(key: string, signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      const started = performance.now();
      // `act` reports its own failures.
      await this.act(key, signal).catch(() => {});
      if (signal.aborted) return;
      failures = performance.now() - started > HELD_MS ? 1 : failures + 1;
      // The jitter keeps nodes from dialling in lockstep.
      await pause(
        backOffMs({ firstMs: FIRST_MS, lastMs: LAST_MS }, failures) * (0.5 + Math.random()),
        signal,
      );
    }
  }
}
