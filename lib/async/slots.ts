interface Waiter {
  readonly wake: () => void;
  next?: Waiter;
}

/** A bound on how many things go on at a time. */
export class Slots {
  #free: number;
  /** A linked list: `shift` moves all of a long array. */
  #first: Waiter | undefined;
  #last: Waiter | undefined;

  constructor(count: number) {
    this.#free = count;
  }

  /** Resolves, in turn, when one is free, with what gives it back. */
  async take(): Promise<() => void> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((wake) => this.#enqueue({ wake }));
    return this.#give;
  }

  #enqueue(waiter: Waiter): void {
    if (this.#first) this.#last!.next = waiter;
    else this.#first = waiter;
    this.#last = waiter;
  }

  readonly #give = (): void => {
    const waiter = this.#first;
    this.#first = waiter?.next;
    if (waiter) waiter.wake();
    else this.#free++;
  };
}

/** Maps items, `most` at a time. After a failure no more are begun; it is thrown when the others have ended. */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  most: number,
  map: (item: T) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  const failures: unknown[] = [];
  let next = 0;
  const work = async () => {
    for (let at = next++; at < items.length && failures.length === 0; at = next++) {
      results[at] = await map(items[at]);
    }
  };
  const length = Math.min(most, items.length);
  await Promise.all(Array.from({ length }, () => work().catch((thrown) => failures.push(thrown))));
  if (failures.length > 0) throw failures[0];
  return results;
}
