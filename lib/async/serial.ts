/** Runs asynchronous steps one at a time, in the order of the calls. */
export class Serial {
  #last: Promise<unknown> = Promise.resolve();

  /** Runs `step` when all earlier steps have ended. Only this caller sees its failure. */
  run<T>(step: () => T | Promise<T>): Promise<T> {
    const result = this.#last.then(step);
    this.#last = result.catch(() => {});
    return result;
  }

  /** Resolves when all steps so far have ended. It never rejects. */
  get idle(): Promise<unknown> {
    return this.#last;
  }
}
