import { type Json, keyOf, likeness } from "../json/mod.ts";

/** Among more items, only equal ones and those with an id are recognised. */
const COMPARED_MAX = 500;

/** The items that one change has inserted into lists. If it has also removed one like them, that was a move. */
export class InsertedItems {
  readonly #keys: ReadonlySet<string>;

  constructor(readonly items: readonly Json[]) {
    this.#keys = new Set(items.map(keyOf));
  }

  hasLike(removed: Json): boolean {
    return this.#keys.has(keyOf(removed)) ||
      this.items.length <= COMPARED_MAX && this.items.some((item) => likeness(removed, item) >= 0.5);
  }
}
