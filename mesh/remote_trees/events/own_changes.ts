import type { ChangeEvent, Namespace } from "../../../namespace/mod.ts";
import { pause } from "../../../lib/async/pause.ts";

/** How long a peer's event waits for the matching local one, which may come later. */
const HELD_MS = 100;
/** How long a local change waits for its echo from the peer. */
const REMEMBERED_MS = 5000;
const REMEMBERED_MAX = 10_000;

/** Filters out echoes: a change that a local client makes on a peer's tree is announced here, and by the peer again. */
export class OwnChanges {
  /** The times of the local changes, by event and paths. */
  readonly #made = new Map<string, number[]>();
  #count = 0;
  readonly close: () => void;

  constructor(events: Namespace["events"]) {
    this.close = events.listen((change) => {
      if (change.via === undefined) this.#add(keyOf(change));
    });
  }

  /** The changes that are no echoes. */
  async without(changes: readonly ChangeEvent[]): Promise<ChangeEvent[]> {
    const open = changes.filter((change) => !this.#take(keyOf(change)));
    if (open.length === 0) return [];
    await pause(HELD_MS);
    return open.filter((change) => !this.#take(keyOf(change)));
  }

  #add(key: string): void {
    if (this.#count >= REMEMBERED_MAX) this.#forget();
    this.#made.getOrInsert(key, []).push(performance.now());
    this.#count++;
  }

  #take(key: string): boolean {
    const times = this.#made.get(key);
    if (!times) return false;
    const madeAt = times.shift()!;
    if (times.length === 0) this.#made.delete(key);
    this.#count--;
    return performance.now() - madeAt < REMEMBERED_MS || this.#take(key);
  }

  #forget(): void {
    this.#made.clear();
    this.#count = 0;
  }
}

const keyOf = ({ event, path, from = "" }: ChangeEvent): string => `${event}\0${path}\0${from}`;
