import { pause } from "../../../lib/async/pause.ts";
import { backOffMs, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";

const RETRY = { firstMs: 500, lastMs: 15_000 };

/** The vault, or the whole copies, to which a replica's contents leave. */
export interface Destination {
  readonly name: string;
  /** Calls `cache.evict` with the contents that are safe there now, and returns its result. */
  evict(): Promise<number>;
  /** Sends the latest changes. With `all`, also the versions that no record names. */
  send(all: boolean): Promise<unknown>;
}

/** Keeps one volume within its bound. */
export class Evictor {
  #round: Promise<void> | undefined;
  #isDraining = false;
  #evicted = 0;
  #redirects = 0;
  #backOff = new AbortController();

  constructor(
    readonly store: VolumeStore,
    readonly destination: () => Destination,
    readonly signal: AbortSignal,
  ) {}

  /** Evicts the contents that are safe now. If that is not enough, it sends the others in the background. */
  async evict(): Promise<void> {
    await this.#once();
    if (!this.#isDraining) void this.#drain();
  }

  /** Call when the destination has changed, or may be back. Earlier failures no longer count. */
  async redirect(): Promise<void> {
    await this.#round;
    this.#redirects++;
    this.store.cache.troubles.eviction = undefined;
    this.#backOff.abort();
  }

  async #drain(): Promise<void> {
    const { store, store: { cache }, signal } = this;
    this.#isDraining = true;
    for (let [failures, stalls] = [0, 0]; cache.isDue && !signal.aborted;) {
      this.#backOff = new AbortController();
      const before = this.#evicted;
      const redirects = this.#redirects;
      const isSent = await this.#noting(async (destination) => {
        if (stalls === 1) await store.collect();
        await destination.send(stalls === 1);
      });
      const { eviction } = cache.troubles;
      await this.#round;
      await this.#once();
      if (!isSent && redirects === this.#redirects) cache.troubles.eviction = eviction;
      if (this.#evicted > before || !cache.isDue) {
        failures = stalls = 0;
        continue;
      }
      if (isSent) stalls++;
      await pause(backOffMs(RETRY, ++failures), AbortSignal.any([signal, this.#backOff.signal]));
    }
    this.#isDraining = false;
  }

  #once(): Promise<void> {
    return this.#round ??= this.#noting(async (destination) =>
      void (this.#evicted += await destination.evict())
    )
      // The user may have made room.
      .then(async (isDone) => void (isDone || await this.store.cache.evict().catch(() => {})))
      .finally(() => this.#round = undefined);
  }

  /** Returns whether `act` succeeded, and keeps the reason for the status if not. */
  async #noting(act: (destination: Destination) => Promise<void>): Promise<boolean> {
    const { troubles } = this.store.cache;
    const redirects = this.#redirects;
    try {
      this.signal.throwIfAborted();
      const destination = this.destination();
      await act(destination).catch((thrown) => {
        throw new NineError(
          errnoOf(thrown),
          `Contents cannot leave to ${destination.name}: ${reasonOf(thrown)}`,
        );
      });
      troubles.eviction = undefined;
    } catch (thrown) {
      if (redirects !== this.#redirects) return false;
      troubles.eviction = reasonOf(thrown);
    }
    return troubles.eviction === undefined;
  }
}
