import { pause } from "../../lib/async/pause.ts";
import type { Host } from "./host.ts";
import type { KeptTurns } from "./kept_turns.ts";
import { type Loss, LostTurn } from "./lost_turn.ts";
import type { Change } from "./note.ts";
import { notePath } from "./note_files.ts";

/** A killed command never tells of its end, so the oldest turns give way. */
const TURNS_MAX = 100;
const LOOK_MS = { first: 20, last: 500 };

interface Watched {
  readonly turn: LostTurn;
  /** Of the last note that the turn was compared with. */
  stamp?: string | undefined;
  isChecking?: boolean;
}

/** Checks this node's lost turns whenever a later holder leaves a note. */
export class LostTurns {
  /** By holder. */
  readonly #watched = new Map<string, Watched>();

  constructor(readonly host: Host, readonly kept: KeptTurns, readonly signal: AbortSignal) {}

  add(loss: Loss): void {
    const { host, kept } = this;
    const { name, holder } = loss.turn;
    const turn = new LostTurn(host, loss, this.signal, (lost) => {
      if (lost === undefined) kept.remove(holder);
      else if (this.#watched.has(holder)) {
        kept.write({ ...loss.turn, lost }).catch((thrown) =>
          host.onError(`/agreed/${notePath(name)}`, thrown)
        );
      }
    });
    this.#watched.set(holder, { turn });
    if (this.#watched.size <= TURNS_MAX) return;
    const oldest = this.#watched.keys().next().value!;
    this.#watched.delete(oldest);
    kept.remove(oldest);
  }

  /** See `LostTurn.end`. Undefined if this holder's turn is not lost. */
  end(holder: string): Promise<void> | undefined {
    const watched = this.#watched.get(holder);
    if (watched === undefined) return undefined;
    const ending = watched.turn.end();
    watched.stamp = undefined;
    this.notesChanged();
    return ending;
  }

  /** See `LostTurn.exclude`. */
  exclude(lease: string, changes: readonly Change[]): void {
    for (const turn of this.#turnsOf(lease)) turn.exclude(changes);
  }

  /** Resolves when the lost turns of a lock have reported what they can tell now. */
  async check(lease: string): Promise<void> {
    await Promise.all(this.#turnsOf(lease).map((turn) => turn.check()));
  }

  notesChanged(): void {
    for (const [holder, watched] of this.#watched) {
      if (!watched.isChecking && watched.stamp !== this.#stampOf(watched)) void this.#follow(holder, watched);
    }
  }

  /** A note can arrive before the records that it names. */
  async #follow(holder: string, watched: Watched): Promise<void> {
    watched.isChecking = true;
    for (let restMs = LOOK_MS.first; this.#watched.has(holder); restMs = Math.min(2 * restMs, LOOK_MS.last)) {
      watched.stamp = this.#stampOf(watched);
      const isComplete = await watched.turn.check();
      if (isComplete && watched.stamp === this.#stampOf(watched)) break;
      await pause(restMs, this.signal);
      if (this.signal.aborted) break;
    }
    watched.isChecking = false;
    if (watched.turn.isOver) this.#watched.delete(holder);
  }

  #stampOf({ turn }: Watched): string | undefined {
    return this.host.agreed.ledger.get("files", notePath(turn.lease))?.stamp;
  }

  #turnsOf(lease: string): LostTurn[] {
    return [...this.#watched.values()].map(({ turn }) => turn).filter((turn) => turn.lease === lease);
  }
}
