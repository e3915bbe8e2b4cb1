import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { Place } from "../place.ts";
import { type Clock, isRecent, TRUST_MS } from "./leases.ts";

const PENDING_MAX = 16_384;

/**
 * The walks that the cache has answered, until the other node confirms them. A revocation may have been on its way, and then
 * the client holds another file than the one that had the name. Opens and changes must not rely on such a walk.
 */
export class CachedWalks {
  /** When each place was walked to, the oldest first. */
  readonly #pending = new Map<Place, number>();
  /** When a walk was found to have lost its lease. Its client is about to use it, or else means the file and not the name. */
  readonly #refutedMs = new WeakMap<Place, number>();

  constructor(readonly clock: Clock) {}

  add(place: Place): void {
    this.#pending.delete(place);
    this.#pending.set(place, this.clock.nowMs());
    evictOldest(this.#pending, PENDING_MAX);
  }

  /** The other node has just found the place under its name. */
  confirm(place: Place): void {
    this.#pending.delete(place);
    this.#refutedMs.delete(place);
  }

  /** News have come for a request that was sent at `sentMs`, so all earlier walks can be judged. */
  judge(sentMs: number, isLeased: (place: Place) => boolean): void {
    for (const [place, walkedMs] of this.#pending) {
      if (walkedMs > sentMs) return;
      this.confirm(place);
      if (!isLeased(place)) this.#refutedMs.set(place, this.clock.nowMs());
    }
  }

  isDoubtful(place: Place): boolean {
    return this.#pending.has(place) || isRecent(this.clock, this.#refutedMs.get(place), TRUST_MS);
  }
}
