import type { Outcome } from "./wire/peer_connection.ts";

/** So long after all contents were looked through they are not again: it reads the whole volume. */
const HEAL_MS = 10 * 60_000;

/** Whether contents here are to be looked through in the next exchange, as some were found to be damaged: the peer is asked for those that are. */
export class Healing {
  #isWanted = false;
  #lastMs = -Infinity;

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** Somebody read what is damaged. Whether that leads to something new. */
  found(nowMs: number): boolean {
    if (this.#isWanted || nowMs < this.#lastMs + HEAL_MS) return false;
    return this.#isWanted = true;
  }

  /** An exchange that looked through them has ended. `others`: further peers, which may have what this one has not got. */
  ended({ own }: Outcome, others: number, nowMs: number): void {
    if (own === undefined || !("ended" in own) || own.ended?.kind !== "done") return;
    this.#isWanted = own.summary.absent > 0 && others > 0;
    this.#lastMs = nowMs;
  }
}
