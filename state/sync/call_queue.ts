/** Serialises asynchronous calls, and lets callers wait until one of them reports news. */
export class CallQueue {
  #last: Promise<unknown> = Promise.resolve();
  #news = 0;
  #waiting: (() => void)[] = [];

  /** Counts the calls of `wake`. */
  get news(): number {
    return this.#news;
  }

  /** Runs `step` after all earlier steps have finished. */
  take<T>(step: () => Promise<T> | T): Promise<T> {
    const result = this.#last.then(step);
    // The caller gets the error, and the next step runs regardless.
    this.#last = result.catch(() => {});
    return result;
  }

  /** Reports news to all waiters. */
  wake(): void {
    this.#news++;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  /** Resolves at the next `wake`. */
  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
