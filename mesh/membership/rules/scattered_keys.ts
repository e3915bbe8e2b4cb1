import type { Entry, History } from "./history.ts";
import type { Key, Operation } from "../types.ts";

/** The most concurrent branches that one key's operations may have. A copied home makes two. */
export const BRANCHES_MAX = 16;

/**
 * A key is scattered if its operations fork into more than BRANCHES_MAX branches: the limit on sequence numbers then no
 * longer bounds them. Of such a key, only operations that another author has seen count and are passed on. Every node
 * ignores the rest alike, and accepts no more of them.
 */
export class ScatteredKeys {
  readonly #history: History;
  readonly #branches = new Map<Key, number>();
  /** The operations that have a successor by the same author. */
  readonly #followed = new Set<Entry>();
  readonly #keys = new Set<Key>();
  readonly #ignored = new Set<Entry>();

  constructor(history: History) {
    this.#history = history;
  }

  has(key: Key): boolean {
    return this.#keys.has(key);
  }

  get ignored(): ReadonlySet<Entry> {
    return this.#ignored;
  }

  /** Notes a new operation. Returns whether that changes which other operations are ignored. */
  add(entry: Entry): boolean {
    const { author } = entry.operation;
    if (entry.previous && !this.#followed.has(entry.previous)) this.#followed.add(entry.previous);
    else this.#branches.set(author, (this.#branches.get(author) ?? 0) + 1);
    if (!this.#keys.has(author) && (this.#branches.get(author) ?? 0) > BRANCHES_MAX) {
      this.#keys.add(author);
      this.#ignoreAnew();
      return true;
    }
    if (!this.#keys.has(author)) return this.#notice(entry);
    this.#ignored.add(entry);
    return false;
  }

  /** The operations that are passed on: all but the ignored ones. */
  get told(): readonly Entry[] {
    const { entries } = this.#history;
    return this.#ignored.size === 0 ? entries : entries.filter((entry) => !this.#ignored.has(entry));
  }

  /** The heads of `told`. */
  get heads(): readonly Entry[] {
    if (this.#ignored.size === 0) return this.#history.heads;
    const { told } = this;
    const seen = new Set(told.flatMap(({ parents }) => parents));
    return told.filter((entry) => !seen.has(entry));
  }

  /** The operations that prove a key to be scattered. */
  proofOf(key: Key): Operation[] {
    return this.#history.entries.flatMap(({ operation }) => operation.author === key ? [operation] : []);
  }

  #ignoreAnew(): void {
    this.#ignored.clear();
    for (const entry of this.#history.entries) {
      if (this.#keys.has(entry.operation.author)) this.#ignored.add(entry);
    }
    for (const entry of this.#history.entries) {
      if (!this.#keys.has(entry.operation.author)) this.#notice(entry);
    }
  }

  /** Stops ignoring the ancestors of an operation. */
  #notice(entry: Entry): boolean {
    if (this.#ignored.size === 0) return false;
    const before = this.#ignored.size;
    const open = entry.parents.filter((parent) => this.#ignored.has(parent));
    for (let seen = open.pop(); seen !== undefined; seen = open.pop()) {
      if (this.#ignored.delete(seen)) {
        open.push(...seen.parents.filter((parent) => this.#ignored.has(parent)));
      }
    }
    return this.#ignored.size < before;
  }
}
