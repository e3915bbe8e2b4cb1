import { FieldIndex, type Json, keyOf, likeness } from "../../json/mod.ts";

/** Among more items, only the likely matches are compared. */
const COMPARED_MAX = 500;

/** The items that one change has inserted into lists. If it has also removed one like them, that was a move. */
export class InsertedItems {
  readonly #keys: ReadonlySet<string>;
  readonly #fields: FieldIndex | undefined;

  constructor(readonly items: readonly Json[]) {
    this.#keys = new Set(items.map(keyOf));
    if (items.length > COMPARED_MAX) this.#fields = new FieldIndex(items);
  }

  hasLike(removed: Json): boolean {
    if (this.#keys.has(keyOf(removed))) return true;
    const compared = this.#fields?.candidatesFor(removed).map((i) => this.items[i]) ?? this.items;
    return compared.some((item) => likeness(removed, item) >= 0.5);
  }
}
