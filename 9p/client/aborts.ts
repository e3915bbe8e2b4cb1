interface Listening {
  readonly callbacks: Set<() => void>;
  readonly listener: () => void;
}

/** Listens to signals for many requests with one listener each: Deno searches all listeners for each that comes or goes. */
export class Aborts {
  readonly #bySignal = new Map<AbortSignal, Listening>();

  add(signal: AbortSignal, callback: () => void): void {
    const known = this.#bySignal.get(signal);
    if (known) {
      known.callbacks.add(callback);
      return;
    }
    const callbacks = new Set<() => void>().add(callback);
    const listener = () => callbacks.forEach((one) => one());
    this.#bySignal.set(signal, { callbacks, listener });
    signal.addEventListener("abort", listener);
  }

  delete(signal: AbortSignal, callback: () => void): void {
    const known = this.#bySignal.get(signal);
    if (!known?.callbacks.delete(callback) || known.callbacks.size > 0) return;
    this.#bySignal.delete(signal);
    signal.removeEventListener("abort", known.listener);
  }
}
