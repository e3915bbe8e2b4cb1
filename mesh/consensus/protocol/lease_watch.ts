import type { Lease, Ledger, Row, Unnamed } from "../ledger/mod.ts";

const EXPIRIES_AT_ONCE = 256;

/** Tells a voter which leases have run out. Times are by the clock that counts while the node runs, ms. */
export class LeaseWatch {
  /** When each held lease is due, and each claim that is only kept. There are few of the first and many of the second. */
  readonly #held = new Map<string, number>();
  readonly #kept = new Map<string, number>();
  #firstKept = Infinity;

  get isEmpty(): boolean {
    return this.#held.size + this.#kept.size === 0;
  }

  /** For the journal: the time to keep a claim goes on after a restart. */
  get kept(): [string, number][] {
    return [...this.#kept];
  }

  keep(name: string, due: number): void {
    this.#kept.set(name, due);
    this.#firstKept = Math.min(this.#firstKept, due);
  }

  /** Takes rows that have become final after `before`. */
  note(rows: readonly Row[], before: Ledger, now: number): void {
    for (const [table, name, value] of rows) {
      if (table !== "leases") continue;
      const old = before.get("leases", name);
      const lease = value as Lease | null;
      if (old?.fence === lease?.fence && old?.renewal === lease?.renewal) continue;
      this.#held.delete(name);
      this.#kept.delete(name);
      if (lease?.state === "held") this.#held.set(name, now + lease.ttlMs);
      else if (lease) this.keep(name, now + lease.keepMs);
    }
  }

  /** Says `expire` for what is due, and again each ttl. Returns when to look again. A holder cannot renew without a quorum. */
  look(ledger: Ledger, now: number, quorumSince: number, say: (change: Unnamed) => void): number {
    let count = 0;
    const scan = (dues: Map<string, number>) => {
      let first = Infinity;
      for (const [name, own] of dues) {
        const { fence, renewal, ttlMs } = ledger.get("leases", name)!;
        let due = Math.max(own, quorumSince + ttlMs);
        if (due <= now) {
          dues.set(name, due = now + ttlMs);
          if (count++ < EXPIRIES_AT_ONCE) say({ kind: "expire", name, fence, renewal });
        }
        first = Math.min(first, due);
      }
      return first;
    };
    const firstHeld = scan(this.#held);
    if (this.#firstKept <= now) this.#firstKept = scan(this.#kept);
    return Math.min(firstHeld, this.#firstKept);
  }
}
