/** A part of a service that is loaded when it is first used, so that an idle node does not pay for it. */
export class AtFirstUse<T> {
  /** Undefined until it is loaded. */
  value: T | undefined;
  #loading: Promise<T> | undefined;
  readonly #load: () => Promise<T>;

  constructor(load: () => Promise<T>) {
    this.#load = load;
  }

  /** Whether it is loaded, or being loaded. */
  get isUsed(): boolean {
    return this.#loading !== undefined;
  }

  /** Callers share one attempt. After a failure, the next caller tries again. */
  get(): Promise<T> {
    return this.#loading ??= this.#load().then((value) => this.value = value, (thrown) => {
      this.#loading = undefined;
      throw thrown;
    });
  }

  /** Waits for an attempt that is under way, and starts none. */
  async settled(): Promise<T | undefined> {
    return await this.#loading?.catch(() => undefined);
  }
}
