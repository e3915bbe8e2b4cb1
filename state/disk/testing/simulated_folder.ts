import type { Random } from "../random.ts";

type Names<Entry> = Map<string, Entry>;

/** A folder of the simulated disk: its current entries, and the changes that are not durable yet. */
export class SimulatedFolder<Entry> {
  readonly names: Names<Entry>;
  readonly #durable: Names<Entry>;
  #changes: ((names: Names<Entry>) => void)[] = [];
  #kept = 0;

  constructor(durable: Names<Entry> = new Map()) {
    this.#durable = durable;
    this.names = new Map(durable);
  }

  change(change: (names: Names<Entry>) => void): void {
    change(this.names);
    this.#changes.push(change);
  }

  /** Marks the changes so far, for `keep`. */
  mark(): number {
    return this.#kept + this.#changes.length;
  }

  /** Makes the changes up to `mark` durable. */
  keep(mark: number): void {
    for (; this.#kept < mark; this.#kept++) this.#changes.shift()!(this.#durable);
  }

  /** The entries after a power loss, which keeps a random prefix of the changes. */
  survivors(random: Random): Names<Entry> {
    const names = new Map(this.#durable);
    for (const change of this.#changes.slice(0, random.below(this.#changes.length + 1))) change(names);
    return names;
  }
}
