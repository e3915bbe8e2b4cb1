import { NineError } from "../../os/mod.ts";

export interface QueueBounds {
  /** Of one caller. */
  readonly callerMax: number;
  /** Of all together. */
  readonly totalMax: number;
}

/**
 * A round-robin queue per caller, so that a caller with many items delays only itself. An item that several
 * callers wait for takes the earliest of their turns.
 */
export class FairQueue<T> {
  readonly #bounds: QueueBounds;
  /** In the order of turns: the first is next, and goes last after it. */
  readonly #waiting = new Map<string, T[]>();
  /** The callers of each item. */
  readonly #callers = new Map<T, Set<string>>();

  constructor(bounds: QueueBounds) {
    this.#bounds = bounds;
  }

  get size(): number {
    return this.#callers.size;
  }

  has(item: T): boolean {
    return this.#callers.has(item);
  }

  /** The caller waits for it too, if it is there already. */
  push(caller: string, item: T): void {
    const { callerMax, totalMax } = this.#bounds;
    const own = this.#waiting.get(caller);
    if (own !== undefined && own.length >= callerMax) {
      throw new NineError(
        "EAGAIN",
        `${own.length} runs of ${JSON.stringify(caller)} are already waiting, which is the limit`,
      );
    }
    if (!this.has(item) && this.size >= totalMax) {
      throw new NineError("ENOBUFS", `${this.size} runs are already waiting, which is the limit`);
    }
    if (this.#note(caller, item)) this.#waiting.getOrInsert(caller, []).push(item);
  }

  /** Puts an item that lost its turn back at the front of the caller's queue, ignoring the bounds. */
  pushBack(caller: string, item: T): void {
    if (this.#note(caller, item)) this.#waiting.getOrInsert(caller, []).unshift(item);
  }

  /** Adds the caller to the item. Returns false if it was there already. */
  #note(caller: string, item: T): boolean {
    const callers = this.#callers.getOrInsert(item, new Set());
    if (callers.has(caller)) return false;
    callers.add(caller);
    return true;
  }

  /** The next one, of those callers whose first one is wanted; the others keep their turn. */
  shift(isWanted: (item: T, caller: string) => boolean = () => true): T | undefined {
    for (const [caller, own] of this.#waiting) {
      const item = own[0];
      if (!isWanted(item, caller)) continue;
      own.shift();
      this.#waiting.delete(caller);
      if (own.length > 0) this.#waiting.set(caller, own);
      this.#callers.get(item)!.delete(caller);
      this.remove(item);
      return item;
    }
    return undefined;
  }

  /** Whether it was still waiting. */
  remove(item: T): boolean {
    const callers = this.#callers.get(item);
    if (callers === undefined) return false;
    for (const caller of callers) this.#leave(caller, item);
    return this.#callers.delete(item);
  }

  /** Replaces the item's callers, as far as their queues have room. At least one caller stays. */
  share(names: Iterable<string>, item: T): void {
    const callers = this.#callers.get(item)!;
    const present = new Set(names);
    for (const name of present) {
      try {
        this.push(name, item);
      } catch { /* It has the others' turns. */ }
    }
    const gone = [...callers].filter((caller) => !present.has(caller));
    if (gone.length === callers.size) {
      const [first] = present;
      if (first === undefined) return;
      this.pushBack(first, item);
    }
    for (const caller of gone) {
      callers.delete(caller);
      this.#leave(caller, item);
    }
  }

  #leave(caller: string, item: T): void {
    const own = this.#waiting.get(caller)!;
    own.splice(own.indexOf(item), 1);
    if (own.length === 0) this.#waiting.delete(caller);
  }
}
