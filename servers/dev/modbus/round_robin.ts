import { NineError } from "lux9";
import { onAbort } from "../../../lib/async/or_aborted.ts";

export const WAITING_MAX = 1000;

/** Runs one job at a time. Users take turns, and the jobs of one user go in the order of their arrival. */
export class RoundRobin {
  /** The first user is next. The one whose job runs stays first until it ends. */
  readonly #queues = new Map<string, Set<() => Promise<void>>>();

  get waiting(): number {
    return this.#queues.values().reduce((sum, queue) => sum + queue.size, 0);
  }

  /** A job that is cancelled before its turn never runs. One that has begun runs to its end. */
  async run<T>(user: string, signal: AbortSignal, job: () => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    const isIdle = this.#queues.size === 0;
    const queue = this.#queues.getOrInsertComputed(user, () => new Set());
    if (queue.size >= WAITING_MAX) {
      throw new NineError(
        "ENOBUFS",
        `${WAITING_MAX} requests of ${user} wait for the line, which is the limit`,
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const start = () => job().then(resolve, reject);
    queue.add(start);
    using _listener = onAbort(signal, () => (queue.delete(start), reject(signal.reason)));
    if (isIdle) void this.#work();
    return await promise;
  }

  async #work(): Promise<void> {
    for (const [user, queue] of this.#queues) {
      const [start] = queue;
      queue.delete(start);
      await start?.();
      this.#queues.delete(user);
      if (queue.size > 0) this.#queues.set(user, queue);
    }
  }
}
