export const PRIORITIES = ["high", "normal", "low"] as const;
export type Priority = typeof PRIORITIES[number];

/** How many turns in a row may go to higher classes while a class waits. */
export const PASSED_OVER_MAX = { normal: 4, low: 16 } as const;

/** Decides which class has the next turn: the highest that waits, unless a lower one has been passed over too often. */
export class Precedence {
  readonly #passedOver = { high: 0, normal: 0, low: 0 };

  /** Asks `take` for an item of each class, the class whose turn it is first, until it gives one. */
  next<T>(take: (priority: Priority) => T | undefined): T | undefined {
    const passedOver = this.#passedOver;
    const overdue = (["low", "normal"] as const).filter((one) => passedOver[one] >= PASSED_OVER_MAX[one]);
    const order = overdue.length === 0 ? PRIORITIES : [...overdue, ...PRIORITIES];
    for (const [i, priority] of order.entries()) {
      const item = take(priority);
      if (item === undefined) continue;
      for (const lower of PRIORITIES.slice(PRIORITIES.indexOf(priority) + 1)) passedOver[lower]++;
      // A class that had no use for its turn does not save it up.
      for (const asked of order.slice(0, i + 1)) passedOver[asked] = 0;
      return item;
    }
    return undefined;
  }
}
