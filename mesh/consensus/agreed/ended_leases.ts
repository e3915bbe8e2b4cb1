import { type Lease, Ledger } from "../ledger/mod.ts";

const NAMES_MAX = 10_000;

/**
 * Remembers who last held each lease. The ledger cannot: a release deletes the lease, and nodes of the previous release must
 * compute the same state. Each lease takes the next fence, so a fence that this node has not seen shows that it has missed one.
 */
export class EndedLeases {
  /** The last fence of each name, oldest first. */
  readonly #fences = new Map<string, number>();
  /** The highest fence whose lease is not known. */
  #missed = 0;
  #ledger = Ledger.EMPTY;

  /** Takes the next final state. */
  note(ledger: Ledger): void {
    const before = this.#ledger;
    this.#ledger = ledger;
    const seen = new Set<number>();
    for (const [, name, lease] of ledger.since(before, ["leases"])) {
      const fence = (lease as Lease | null)?.fence;
      const old = before.get("leases", name)?.fence;
      if (fence !== undefined) seen.add(fence);
      if (old !== undefined && old !== fence) this.#ended(name, old);
    }
    let fence = ledger.count("counters", "fence");
    while (seen.has(fence)) fence--;
    if (fence > before.count("counters", "fence")) this.#missed = Math.max(this.#missed, fence);
  }

  /** No lease of this name has ended with a higher fence. */
  fenceMax(name: string): number {
    return Math.max(this.#fences.get(name) ?? 0, this.#missed);
  }

  #ended(name: string, fence: number): void {
    this.#fences.delete(name);
    this.#fences.set(name, fence);
    if (this.#fences.size <= NAMES_MAX) return;
    const [oldest, forgotten] = this.#fences.entries().next().value!;
    this.#fences.delete(oldest);
    this.#missed = Math.max(this.#missed, forgotten);
  }
}
