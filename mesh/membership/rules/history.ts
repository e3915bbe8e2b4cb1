import type { Key, Operation, OperationId } from "../types.ts";

/** An operation as a node of the causal graph. */
export interface Entry {
  readonly operation: Operation;
  /** Its place in the order of arrival, which differs between nodes. */
  readonly index: number;
  /** The length of the longest path from the first operation: greater than every ancestor's. */
  readonly generation: number;
  /** The operations that it names. Its author had seen these and their ancestors. */
  readonly parents: readonly Entry[];
  /** The author's previous operation. */
  readonly previous?: Entry;
}

/** The length of the id prefixes in messages. */
export const SHORT_BYTES = 16;

export function shortOf({ id }: Operation): string {
  return id.slice(0, SHORT_BYTES * 2);
}

/** A total order that extends the causal order: negative if `a` is older. Ties of generation are broken by id. */
export function compareAge(a: Entry, b: Entry): number {
  return a.generation - b.generation || (a.operation.id < b.operation.id ? -1 : a === b ? 0 : 1);
}

/** The causal graph of all operations. Each is added after its ancestors. */
export class History {
  readonly #entries: Entry[] = [];
  readonly #byId = new Map<string, Entry>();
  readonly #heads = new Set<Entry>();
  readonly #pasts = new WeakMap<Entry, Uint8Array>();
  readonly #forked = new Set<Key>();
  /** See `lastOf`. */
  readonly #last = new Map<Key, Entry>();

  get size(): number {
    return this.#entries.length;
  }

  get entries(): readonly Entry[] {
    return this.#entries;
  }

  /** The operations that no other one has seen. */
  get heads(): readonly Entry[] {
    return [...this.#heads];
  }

  get(id: OperationId): Entry | undefined {
    const entry = this.#byId.get(id.slice(0, SHORT_BYTES * 2));
    return entry?.operation.id === id ? entry : undefined;
  }

  getByShort(id: string): Entry | undefined {
    return this.#byId.get(id);
  }

  /** Whether a key has signed two concurrent operations, and none yet that has seen both. */
  isForked(author: Key): boolean {
    if (!this.#forked.has(author)) return false;
    const last = this.#last.get(author)!;
    return this.#entries.some((entry) =>
      entry.operation.author === author && entry !== last && !this.hasSeen(last, entry)
    );
  }

  /** An author's last operation. For a forked key, the one with the highest number, and then the lowest id. */
  lastOf(author: Key): Entry | undefined {
    return this.#last.get(author);
  }

  /** All parents must have been added. */
  add(operation: Operation, parents: readonly Entry[], previous: Entry | undefined): Entry {
    const generation = parents.reduce((highest, parent) => Math.max(highest, parent.generation), -1) + 1;
    const entry = {
      operation,
      index: this.#entries.length,
      generation,
      parents,
      ...previous ? { previous } : {},
    };
    this.#entries.push(entry);
    this.#byId.set(shortOf(operation), entry);
    for (const parent of parents) this.#heads.delete(parent);
    this.#heads.add(entry);
    this.#note(entry);
    return entry;
  }

  #note(entry: Entry): void {
    const { author, number, id } = entry.operation;
    const last = this.#last.get(author);
    if (last !== entry.previous) this.#forked.add(author);
    const isFirst = last === undefined || number > last.operation.number ||
      number === last.operation.number && id < last.operation.id;
    if (isFirst) this.#last.set(author, entry);
  }

  /** Whether `earlier` is an ancestor of `later`. Caches a bit set for each `later`, so ask about few of them. */
  hasSeen(later: Entry, earlier: Entry): boolean {
    if (earlier.generation >= later.generation) return false;
    let past = this.#pasts.get(later);
    if (past === undefined) this.#pasts.set(later, past = this.#pastOf([later], 0));
    return (past[earlier.index >> 3] & 1 << (earlier.index & 7)) !== 0;
  }

  /** How many of `entries` are among these heads or their ancestors. */
  countSeen(heads: readonly Entry[], entries: readonly Entry[]): number {
    const past = this.#pastOf(heads, Math.min(...entries.map(({ generation }) => generation)));
    for (const { index } of heads) past[index >> 3] |= 1 << (index & 7);
    return entries.filter(({ index }) => (past[index >> 3] & 1 << (index & 7)) !== 0).length;
  }

  /** All operations but these heads and their ancestors, in causal order. */
  notBefore(heads: readonly Entry[]): Entry[] {
    const past = this.#pastOf(heads, 0);
    for (const { index } of heads) past[index >> 3] |= 1 << (index & 7);
    return this.#entries.filter(({ index }) => (past[index >> 3] & 1 << (index & 7)) === 0);
  }

  /** An operation and its ancestors, in causal order. */
  upTo(last: Entry): Entry[] {
    return this.#entries.filter((entry) => entry === last || this.hasSeen(last, entry));
  }

  /** The ancestors of these heads down to a generation, as a bit set by index. */
  #pastOf(heads: readonly Entry[], generationMin: number): Uint8Array {
    const past = new Uint8Array((this.#entries.length + 7) >> 3);
    const stack = [...heads];
    for (let entry = stack.pop(); entry !== undefined; entry = stack.pop()) {
      for (const parent of entry.parents) {
        const at = parent.index >> 3;
        const bit = 1 << (parent.index & 7);
        if (parent.generation < generationMin || (past[at] & bit) !== 0) continue;
        past[at] |= bit;
        stack.push(parent);
      }
    }
    return past;
  }
}
