/**
 * The rules of borrowing, without clock or files.
 *
 * 1. While a shared borrow is held, nothing in it changes, not even by its holder.
 * 2. While an exclusive borrow is held, only its holder opens, reads or changes anything in it.
 * 3. Two borrows that overlap are held together only if both are shared, or one was taken by the holder of the other, exclusive one.
 * 4. Waiters go in the order of their arrival. A borrow does not pass a waiting borrow that it conflicts with, unless its caller
 *    holds one already: the waiting one may be waiting for that caller.
 * 5. A holder never waits for a borrow that waits for the holder: the request that would close the circle is refused.
 * 6. Every wait and every borrow ends at its time.
 */
import type { Location } from "../aliases.ts";

export interface Borrow {
  readonly kind: "shared" | "exclusive";
  /** A secret. A caller that knows it acts for the holder. */
  readonly key: string;
  /** It covers these, and everything below them. */
  readonly roots: readonly Location[];
  /** Other ways to its files, such as the transactions of a store. It holds back requests there, but no borrows. */
  readonly reachedBy?: readonly Location[];
  /** The files that it covers, by qid.path. While undefined, any file with a second name may be among them. */
  readonly files: ReadonlySet<number> | undefined;
  /** How long it lasts without a renewal, and how long at most. */
  readonly ttlMs: number;
  readonly lastsMsMax: number;
}

/** One request for files. `move` also concerns everything below its locations. */
export interface Access {
  readonly kind: "read" | "write" | "move";
  readonly locations: readonly Location[];
  /** The qid.path of the file at the first location, if it has further names. */
  readonly linked?: number | undefined;
}

export interface Waiter<B extends Borrow> {
  readonly wants: B | Access;
  /** The keys that its caller has shown. */
  readonly keys: readonly string[];
  readonly untilMs: number;
}

export type Outcome<B extends Borrow, W> =
  | { readonly kind: "admitted"; readonly waiter: W }
  | { readonly kind: "busy" | "deadlock"; readonly waiter: W; readonly obstacle: B }
  | { readonly kind: "expired"; readonly borrow: B; readonly why: "ttl" | "time" };

/** Which borrows are held, and who waits. The caller carries out the outcomes in their order. */
export class BorrowTable<B extends Borrow, W extends Waiter<B>> {
  readonly #held = new Map<B, { readonly sinceMs: number; renewedMs: number }>();
  readonly #queue = new Set<W>();

  get held(): B[] {
    return [...this.#held.keys()];
  }

  get queue(): ReadonlySet<W> {
    return this.#queue;
  }

  /** When `advance` has to be called next, if nothing else happens. */
  get dueMs(): number {
    let dueMs = Math.min(...this.held.map((borrow) => this.endMs(borrow)));
    for (const { untilMs } of this.#queue) dueMs = Math.min(dueMs, untilMs);
    return dueMs;
  }

  /** When a held borrow ends unless it is renewed. */
  endMs(borrow: B): number {
    const { sinceMs, renewedMs } = this.#held.get(borrow)!;
    return Math.min(renewedMs + borrow.ttlMs, sinceMs + borrow.lastsMsMax);
  }

  /** The held borrows that keep a caller with these keys from going on. */
  obstacles(wants: B | Access, keys: readonly string[]): B[] {
    return this.held.filter((borrow) =>
      conflicts(borrow, wants) && !(borrow.kind === "exclusive" && keys.includes(borrow.key))
    );
  }

  /** Undefined if it waits. */
  enter(waiter: W, nowMs: number): Outcome<B, W> | undefined {
    const circle = this.obstacles(waiter.wants, waiter.keys).find((one) => this.#waitsFor(one, waiter.keys));
    if (circle) return { kind: "deadlock", waiter, obstacle: circle };
    const outcome = this.#judge(waiter, nowMs);
    if (!outcome) this.#queue.add(waiter);
    return outcome;
  }

  /** Call `advance` afterwards. Returns whether it was waiting. */
  leave(waiter: W): boolean {
    return this.#queue.delete(waiter);
  }

  /** Call `advance` afterwards. Returns whether it was held. */
  release(borrow: B): boolean {
    return this.#held.delete(borrow);
  }

  /** False if it is too late. */
  renew(borrow: B, nowMs: number): boolean {
    const times = this.#held.get(borrow);
    if (!times || this.endMs(borrow) <= nowMs) return false;
    times.renewedMs = nowMs;
    return true;
  }

  /** Ends the borrows whose time is over, and then the waits that can end. */
  advance(nowMs: number): Outcome<B, W>[] {
    const outcomes: Outcome<B, W>[] = [];
    for (const [borrow, { sinceMs }] of this.#held) {
      const endMs = this.endMs(borrow);
      if (endMs > nowMs) continue;
      this.#held.delete(borrow);
      outcomes.push({ kind: "expired", borrow, why: endMs < sinceMs + borrow.lastsMsMax ? "ttl" : "time" });
    }
    for (const waiter of this.#queue) {
      const outcome = this.#judge(waiter, nowMs);
      if (!outcome) continue;
      this.#queue.delete(waiter);
      outcomes.push(outcome);
    }
    return outcomes;
  }

  /** The first borrow, held or waiting, that is in a waiter's way. */
  obstacle(waiter: W): B | undefined {
    const { wants, keys } = waiter;
    const [first] = this.obstacles(wants, keys);
    if (first || !isBorrow(wants) || this.held.some(({ key }) => keys.includes(key))) return first;
    for (const earlier of this.#queue) {
      if (earlier === waiter) break;
      if (isBorrow(earlier.wants) && conflicts(earlier.wants, wants)) return earlier.wants;
    }
  }

  #judge(waiter: W, nowMs: number): Outcome<B, W> | undefined {
    const obstacle = this.obstacle(waiter);
    if (obstacle) return waiter.untilMs <= nowMs ? { kind: "busy", waiter, obstacle } : undefined;
    if (isBorrow(waiter.wants)) this.#held.set(waiter.wants, { sinceMs: nowMs, renewedMs: nowMs });
    return { kind: "admitted", waiter };
  }

  /** Whether the borrow has one of these keys, or its holder waits for such a borrow, directly or through others. */
  #waitsFor(borrow: B, keys: readonly string[]): boolean {
    if (keys.length === 0) return false;
    const reached = new Set([borrow]);
    for (const { key } of reached) {
      if (keys.includes(key)) return true;
      for (const waiter of this.#queue) {
        if (!waiter.keys.includes(key)) continue;
        for (const next of this.obstacles(waiter.wants, waiter.keys)) reached.add(next);
      }
    }
    return false;
  }
}

export function isBorrow<B extends Borrow>(wants: B | Access): wants is B {
  return wants.kind === "shared" || wants.kind === "exclusive";
}

/** Whether `wants` cannot happen while the borrow is held, for any user. */
export function conflicts(borrow: Borrow, wants: Borrow | Access): boolean {
  if (borrow.kind === "shared" && (wants.kind === "shared" || wants.kind === "read")) return false;
  if (isBorrow(wants)) return covers(borrow.roots, wants.roots, true);
  const { kind, locations, linked } = wants;
  if (covers(borrow.roots, locations, kind === "move") || covers(borrow.reachedBy ?? [], locations, false)) {
    return true;
  }
  return linked !== undefined && isInStore(borrow, locations[0].store) && (borrow.files?.has(linked) ?? true);
}

export function isInStore({ roots }: Borrow, store: unknown): boolean {
  return roots.some((root) => root.store === store);
}

function covers(roots: readonly Location[], locations: readonly Location[], withAbove: boolean): boolean {
  return roots.some((root) =>
    locations.some((location) => isWithin(location, root) || withAbove && isWithin(root, location))
  );
}

function isWithin(location: Location, above: Location): boolean {
  return location.store === above.store && above.names.every((name, i) => name === location.names[i]);
}
