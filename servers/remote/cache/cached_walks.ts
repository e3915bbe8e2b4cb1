import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { Dentry } from "../dentry.ts";
import { type Clock, isRecent, TRUST_MS } from "./leases.ts";

const PENDING_MAX = 16_384;

/**
 * The walks that the cache has answered, until the other node confirms them. A revocation may have been on its way, and then
 * the client holds another file than the one that had the name. Opens and changes must not rely on such a walk.
 */
export class CachedWalks {
  /** When each dentry was walked to, the oldest first. */
  readonly #pending = new Map<Dentry, number>();
  /** When a walk was found to have lost its lease. Its client is about to use it, or else means the file and not the name. */
  readonly #refutedMs = new WeakMap<Dentry, number>();

  constructor(readonly clock: Clock) {}

  add(dentry: Dentry): void {
    this.#pending.delete(dentry);
    this.#pending.set(dentry, this.clock.nowMs());
    evictOldest(this.#pending, PENDING_MAX);
  }

  /** The other node has just found the dentry under its name. */
  confirm(dentry: Dentry): void {
    this.#pending.delete(dentry);
    this.#refutedMs.delete(dentry);
  }

  /** News have come for a request that was sent at `sentMs`, so all earlier walks can be judged. */
  judge(sentMs: number, isLeased: (dentry: Dentry) => boolean): void {
    for (const [dentry, walkedMs] of this.#pending) {
      if (walkedMs > sentMs) return;
      this.confirm(dentry);
      if (!isLeased(dentry)) this.#refutedMs.set(dentry, this.clock.nowMs());
    }
  }

  isDoubtful(dentry: Dentry): boolean {
    return this.#pending.has(dentry) || isRecent(this.clock, this.#refutedMs.get(dentry), TRUST_MS);
  }
}
