import { Precedence, type Priority } from "../../../lib/async/precedence.ts";

/** Something that waits for a turn. Its user's priority must not change while a scheduler has it. */
export interface Waiter {
  readonly share: { readonly priority: Priority };
}

/** Orders waiters. It has no clock, and no state that would be missed when another scheduler takes its waiters. */
export interface Scheduler<T extends Waiter> {
  /** The class in which it serves a user of that priority. */
  classOf(priority: Priority): Priority;
  add(waiter: T): void;
  remove(waiter: T): void;
  /** Removes and returns the next waiter of the classes that may start. */
  next(mayStart: (served: Priority) => boolean): T | undefined;
}

/** Users take turns, however many connections each has. One user's waiters go in the order in which they came. */
class RoundRobin<T extends Waiter> implements Scheduler<T> {
  /** The first is next, and goes last after its turn. */
  readonly #byUser = new Map<object, Set<T>>();

  classOf(): Priority {
    return "normal";
  }

  add(waiter: T): void {
    this.#byUser.set(waiter.share, (this.#byUser.get(waiter.share) ?? new Set<T>()).add(waiter));
  }

  remove(waiter: T): void {
    const own = this.#byUser.get(waiter.share);
    if (own?.delete(waiter) && own.size === 0) this.#byUser.delete(waiter.share);
  }

  next(mayStart: (served: Priority) => boolean): T | undefined {
    if (this.#byUser.size === 0 || !mayStart("normal")) return undefined;
    const [[user, own]] = this.#byUser;
    const [waiter] = own;
    own.delete(waiter);
    this.#byUser.delete(user);
    if (own.size > 0) this.#byUser.set(user, own);
    return waiter;
  }
}

/** Higher classes first, by `Precedence`, so that none starves. Within a class, users take turns. */
class ByPriority<T extends Waiter> implements Scheduler<T> {
  readonly #precedence = new Precedence();
  readonly #classes = { high: new RoundRobin<T>(), normal: new RoundRobin<T>(), low: new RoundRobin<T>() };

  classOf(priority: Priority): Priority {
    return priority;
  }

  add(waiter: T): void {
    this.#classes[waiter.share.priority].add(waiter);
  }

  remove(waiter: T): void {
    this.#classes[waiter.share.priority].remove(waiter);
  }

  next(mayStart: (served: Priority) => boolean): T | undefined {
    return this.#precedence.next((served) => this.#classes[served].next(() => mayStart(served)));
  }
}

export const SCHEDULERS = { "priority": ByPriority, "round-robin": RoundRobin } as const;
export type SchedulerName = keyof typeof SCHEDULERS;
