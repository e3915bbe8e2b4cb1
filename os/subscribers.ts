/** The listeners of one event. Each is called with the event's arguments, in the order of subscription. */
export class Subscribers<Args extends unknown[] = []> {
  /** Replaced, never changed: an event in progress keeps the list that it began with. */
  #subscriptions: readonly { listener?: (...args: Args) => unknown }[] = [];

  get size(): number {
    return this.#subscriptions.length;
  }

  /** Returns the function that unsubscribes. After that, not even an event in progress calls the listener. */
  subscribe(listener: (...args: Args) => unknown): () => void {
    const subscription: { listener?: typeof listener } = { listener };
    this.#subscriptions = [...this.#subscriptions, subscription];
    return () => {
      subscription.listener = undefined;
      this.#subscriptions = this.#subscriptions.filter((other) => other !== subscription);
    };
  }

  /** Subscribes for the next event only. */
  once(listener: (...args: Args) => unknown): void {
    const unsubscribe = this.subscribe((...args) => (unsubscribe(), listener(...args)));
  }

  /** Calls every listener, even if one throws. The first exception is thrown after the last listener. */
  emit(...args: Args): void {
    let failure: { thrown: unknown } | undefined;
    for (const { listener } of this.#subscriptions) {
      try {
        listener?.(...args);
      } catch (thrown) {
        failure ??= { thrown };
      }
    }
    if (failure) throw failure.thrown;
  }

  /** Like `emit`, for asynchronous listeners: settles when all of them have, with the first failure if any. */
  async emitAndWait(...args: Args): Promise<void> {
    const calls = this.#subscriptions.map(async ({ listener }) => await listener?.(...args));
    for (const result of await Promise.allSettled(calls)) {
      if (result.status === "rejected") throw result.reason;
    }
  }
}
