import { type MaybePromise, NineError } from "lux9";

interface Waiter<T> {
  readonly position: number | undefined;
  readonly length: number;
  readonly attempt: () => T | undefined;
  readonly resolve: (result: T) => void;
  readonly reject: (thrown: unknown) => void;
}

/** Requests that wait for a socket, and are served one after the other. */
export class Line<T> {
  readonly #waiters: Waiter<T>[] = [];
  /** The position of the request whose turn it is. */
  #next = 0;
  #failure: NineError | undefined;

  get length(): number {
    return this.#waiters.length;
  }

  /**
   * Calls `attempt` in its turn, and again at each `advance`, until it returns a result or throws. Requests take turns in the order
   * of arrival, or by their `position`: the one at 0 first, then the one at its position plus its `length`.
   */
  join(
    attempt: () => T | undefined,
    call: { signal: AbortSignal },
    position?: number,
    length = 1,
  ): MaybePromise<T> {
    if (this.#failure) throw this.#failure;
    if (position !== undefined && position < this.#next) {
      throw new NineError("ESPIPE", `A request at offset ${position}, but the stream is at ${this.#next}`);
    }
    if (this.#waiters.length === 0 && (position ?? this.#next) === this.#next) {
      const result = attempt();
      if (result !== undefined) return (this.#next += length, result);
    }
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const waiter = { position, length, attempt, resolve, reject };
    const before = this.#waiters.findLastIndex((other) => (other.position ?? 0) <= (position ?? 0));
    this.#waiters.splice(before + 1, 0, waiter);
    const { signal } = call;
    signal.addEventListener("abort", () => {
      const at = this.#waiters.indexOf(waiter);
      if (at === -1) return;
      this.#waiters.splice(at, 1);
      reject(signal.reason);
    });
    if (before === -1 && this.#waiters.length > 1) this.advance();
    return promise;
  }

  /** Call it when an attempt may succeed. */
  advance(): void {
    for (let [first] = this.#waiters; first; [first] = this.#waiters) {
      if ((first.position ?? this.#next) > this.#next) return;
      try {
        const result = first.attempt();
        if (result === undefined) return;
        first.resolve(result);
      } catch (thrown) {
        first.reject(thrown);
      }
      this.#next += first.length;
      this.#waiters.shift();
    }
  }

  /** Fails the waiting requests, and all later ones. */
  fail(failure: NineError): void {
    this.#failure ??= failure;
    for (const { reject } of this.#waiters.splice(0)) reject(failure);
  }
}
