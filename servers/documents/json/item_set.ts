import { keyOf, likeness } from "./align.ts";
import { FieldIndex } from "./field_index.ts";
import { canonical, type Json } from "./json.ts";
import { hasId, withoutId } from "./row_ids.ts";

/** Among more items, only the likely matches are compared. */
const COMPARED_MAX = 500;

/** List items that one change has inserted, or has removed. An item with a like one on the other side was moved. */
export class ItemSet {
  readonly #keys: ReadonlySet<string>;
  readonly #fields: FieldIndex | undefined;

  constructor(readonly items: readonly Json[]) {
    this.#keys = new Set(items.flatMap(keysOf));
    if (items.length > COMPARED_MAX) this.#fields = new FieldIndex(items);
  }

  /** `except` is one of the items, which counts only if it has the same key. */
  hasLike(other: Json, except?: Json): boolean {
    if (keysOf(other).some((key) => this.#keys.has(key))) return true;
    const compared = this.#fields?.candidatesFor(other).map((i) => this.items[i]) ?? this.items;
    return compared.some((item) => item !== except && likeness(other, item) >= 0.5);
  }
}

/** A renumbered row is found by its other fields. */
function keysOf(item: Json): string[] {
  return hasId(item) && Object.keys(item).length > 1
    ? [keyOf(item), canonical(withoutId(item))]
    : [keyOf(item)];
}
