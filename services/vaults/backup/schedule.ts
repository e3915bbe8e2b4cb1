import { pause } from "../../../lib/async/pause.ts";
import { backOffMs } from "../../../os/mod.ts";
import type { VaultLocation } from "../locations.ts";

/** How often a backup looks for a new head, or for a disk that has come back. */
const POLL_MS = { path: 10_000, node: 60_000, bucket: 15 * 60_000 };
/** Changes gather for this long. Each update then costs a rest of a multiple of its time, of which some may be owed. */
const GATHER_MS = 2000;
/** A provider bills each request. */
const BUCKET_GATHER_MS = 15_000;
const REST_FACTOR = 10;
const REST_OWED_MS = 2 * 60_000;
const REST_MS_MAX = 5 * 60_000;
const RETRY = { firstMs: 2000, lastMs: 60_000 };

/** Decides when a backup updates its vault in the background. */
export class Schedule {
  #polling = new AbortController();
  #restMs = -Infinity;

  /** Calls `update` until the signal aborts. */
  async run(
    place: VaultLocation,
    update: () => Promise<"done" | "unreachable" | "failed">,
    signal: AbortSignal,
  ): Promise<void> {
    const isBucket = "bucket" in place;
    for (let failures = 0; !signal.aborted;) {
      this.#polling = new AbortController();
      const outcome = await update();
      const backsOff = outcome === "failed" || outcome === "unreachable" && isBucket;
      failures = backsOff ? failures + 1 : 0;
      const pollMs = "path" in place ? POLL_MS.path : isBucket ? POLL_MS.bucket : POLL_MS.node;
      if (failures > 0) await pause(backOffMs(RETRY, failures), signal);
      else await pause(pollMs, AbortSignal.any([signal, this.#polling.signal]));
      await pause(
        Math.max(isBucket ? BUCKET_GATHER_MS : GATHER_MS, this.#restMs - performance.now()),
        signal,
      );
    }
  }

  /** Ends the wait for the next poll. */
  wake(): void {
    this.#polling.abort();
  }

  /** Call after an update that nobody asked for, so that these take only a part of the machine's time. */
  rest(beganMs: number): void {
    const nowMs = performance.now();
    const restedMs = Math.max(this.#restMs, beganMs - REST_OWED_MS) + (nowMs - beganMs) * REST_FACTOR;
    this.#restMs = Math.min(restedMs, nowMs + REST_MS_MAX);
  }
}
