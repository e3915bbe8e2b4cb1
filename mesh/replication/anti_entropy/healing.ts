import type { Outcome } from "./wire/peer_connection.ts";

/** The shortest interval between two healings: each reads the whole volume. */
const HEAL_MS = 10 * 60_000;

/** After a read has found damage, the next exchange verifies all local contents and fetches the damaged chunks from the peer. */
export class Healing {
  #isWanted = false;
  #lastMs = -Infinity;
  /** The peers that this healing has asked. */
  readonly #asked = new Set<string>();

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** A read found damage. Returns whether that starts a healing. */
  found(nowMs: number): boolean {
    if (this.#isWanted || nowMs < this.#lastMs + HEAL_MS) return false;
    this.#asked.clear();
    return this.#isWanted = true;
  }

  /** A healing exchange with `peer` has ended. `peers` are all that can be asked: each may have chunks that this one lacked. */
  ended({ own }: Outcome, peer: string, peers: readonly string[], nowMs: number): void {
    if (own === undefined || !("ended" in own) || own.ended?.kind !== "done") return;
    this.#asked.add(peer);
    this.#isWanted = own.summary.absent > 0 && peers.some((key) => !this.#asked.has(key));
    this.#lastMs = nowMs;
  }
}
