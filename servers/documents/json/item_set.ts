import { keyOf, likeness } from "./align.ts";
import { FieldIndex } from "./field_index.ts";
import type { Json } from "./json.ts";

/** Among more items, only the likely matches are compared. */
const COMPARED_MAX = 500;

/** List items that one change has inserted, or has removed. An item with a like one on the other side was moved. */
export class ItemSet {
  readonly #keys: ReadonlySet<string>;
  readonly #fields: FieldIndex | undefined;

  constructor(readonly items: readonly Json[]) {
    this.#keys = new Set(items.map(keyOf));
    if (items.length > COMPARED_MAX) this.#fields = new FieldIndex(items);
  }

  /** `except` is one of the items, which counts only if it has the same key. */
  hasLike(other: Json, except?: Json): boolean {
    if (this.#keys.has(keyOf(other))) return true;
    const compared = this.#fields?.candidatesFor(other).map((i) => this.items[i]) ?? this.items;
    return compared.some((item) => item !== except && likeness(other, item) >= 0.5);
  }
}
