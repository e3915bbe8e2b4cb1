import type { ChangeEvent, Namespace } from "../../namespace/mod.ts";

/** How long a change that was made here may take to be told here, ms: until then nobody knows whose it is. */
const HELD_MS = 100;
/** How long a change made here is remembered, until the other side tells of it too, ms. */
const REMEMBERED_MS = 5000;
const REMEMBERED_MAX = 10_000;

/** Changes that clients of this node make, of which the other side tells as well. */
export class OwnChanges {
  /** By what they are: when each was made. */
  readonly #made = new Map<string, number[]>();
  #count = 0;
  readonly close: () => void;

  constructor(events: Namespace["events"], readonly now: () => number = () => performance.now()) {
    this.close = events.listen((change) => {
      if (change.via === undefined) this.#add(keyOf(change));
    });
  }

  /** Those that were not made here. */
  async without(changes: readonly ChangeEvent[]): Promise<ChangeEvent[]> {
    const open = changes.filter((change) => !this.#take(keyOf(change)));
    if (open.length === 0) return [];
    await new Promise((done) => setTimeout(done, HELD_MS));
    return open.filter((change) => !this.#take(keyOf(change)));
  }

  #add(key: string): void {
    if (this.#count >= REMEMBERED_MAX) this.#forget();
    const times = this.#made.get(key);
    if (times) times.push(this.now());
    else this.#made.set(key, [this.now()]);
    this.#count++;
  }

  #take(key: string): boolean {
    const times = this.#made.get(key);
    if (!times) return false;
    const madeAt = times.shift()!;
    if (times.length === 0) this.#made.delete(key);
    this.#count--;
    return this.now() - madeAt < REMEMBERED_MS || this.#take(key);
  }

  #forget(): void {
    this.#made.clear();
    this.#count = 0;
  }
}

const keyOf = ({ event, path, from = "" }: ChangeEvent): string => `${event}\0${path}\0${from}`;
