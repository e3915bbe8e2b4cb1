import type { Outcome } from "./wire/peer_connection.ts";

/** The shortest interval between two healings: each reads the whole volume. */
const HEAL_MS = 10 * 60_000;

/** After a read has found damage, the next exchange verifies all local contents and fetches the damaged chunks from the peer. */
export class Healing {
  #isWanted = false;
  #lastMs = -Infinity;

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** A read found damage. Returns whether that starts a healing. */
  found(nowMs: number): boolean {
    if (this.#isWanted || nowMs < this.#lastMs + HEAL_MS) return false;
    return this.#isWanted = true;
  }

  /** A healing exchange has ended. `others`: the number of further peers, which may have chunks that this one lacked. */
  ended({ own }: Outcome, others: number, nowMs: number): void {
    if (own === undefined || !("ended" in own) || own.ended?.kind !== "done") return;
    this.#isWanted = own.summary.absent > 0 && others > 0;
    this.#lastMs = nowMs;
  }
}
