import { canonical, isObject, type Json } from "./json.ts";

/** A row's values by their paths, each joined with its path to one text. */
type Fields = ReadonlyMap<string, { readonly text: string; readonly value: Json }>;

/** A text with fewer words is another text after any edit. */
const LONG_TEXT_WORDS = 8;
const LONG_TEXT_SHARED_PART = 0.75;

/**
 * Judges whether an edited row of a list is one of the old rows. Fields count only as far as they tell the old rows apart. A text that
 * no other row has in that field is a *name* of its row. Numbers and times are no names, since they change and are equal by chance.
 *
 *     old     [{sku: "nut", qty: 5, unit: "pc"}, {sku: "bolt", qty: 9, unit: "pc"}]
 *     edited  {sku: "nut", qty: 9, unit: "pc"} is the first row, and {sku: "gear", qty: 5, unit: "pc"} is neither
 */
export class RowEvidence {
  readonly #fields = new Map<Json, Fields>();
  readonly #words = new Map<Json, ReadonlySet<string>>();
  /** The old rows that have each field. Equal rows count once. */
  readonly #holders = new Map<string, Fields[]>();
  /** The paths at which the edited list lacks an old value, as it does for quantities that were raised. */
  readonly #changing = new Set<string>();
  /** How many rows of the edited list have each field. */
  readonly #editedCounts = new Map<string, number>();
  readonly #rowCount: number;

  constructor(old: readonly Json[], edited: readonly Json[]) {
    for (const { text } of edited.flatMap((row) => [...this.#fieldsOf(row).values()])) {
      this.#editedCounts.set(text, (this.#editedCounts.get(text) ?? 0) + 1);
    }
    const rows = new Map(old.map((row) => [canonical(row), row]));
    this.#rowCount = rows.size;
    for (const fields of rows.values().map((row) => this.#fieldsOf(row))) {
      for (const [path, { text }] of fields) {
        this.#holders.getOrInsert(text, []).push(fields);
        if (!this.#editedCounts.has(text)) this.#changing.add(path);
      }
    }
  }

  /** The weight of the fields that `edited` has kept of the old row, or 0 if they leave a doubt that it is that row. */
  weigh(old: Json, edited: Json): number {
    const now = this.#fieldsOf(edited);
    const { kept = [], changed = [] } = Object.groupBy(this.#fieldsOf(old), ([path, { text, value }]) => {
      const field = now.get(path);
      return field && (field.text === text || this.#isSmallEdit(value, field.value)) ? "kept" : "changed";
    });
    const weight = kept.reduce((sum, [path]) => sum + (this.#changing.has(path) ? 1 : 2), 0);
    if (changed.length === 0) return weight;
    const isNameOfAnother = (field: { text: string; value: Json } | undefined) =>
      field !== undefined && this.#holders.get(field.text)?.length === 1 && canBeName(field.value) &&
      this.#editedCounts.get(field.text) === 1;
    if (changed.some(([path]) => isNameOfAnother(now.get(path)))) return 0;
    const [keptNames, lostNames] = [kept, changed].map((fields) =>
      fields.filter(([, { text, value }]) => this.#holders.get(text)!.length === 1 && canBeName(value)).length
    );
    // In a list of one row, each text passes for a name, so their majority proves nothing.
    const hasItsName = lostNames === 0 || keptNames > 0 && changed.length === 1 ||
      keptNames > lostNames && this.#rowCount > 1;
    if (!hasItsName || kept.length === 0) return 0;
    const rarest = kept.map(([, { text }]) => this.#holders.get(text)!)
      .reduce((a, b) => a.length <= b.length ? a : b);
    const fitting = rarest.values().filter((row) =>
      kept.every(([path, { text }]) => row.get(path)?.text === text)
    );
    return fitting.drop(1).next().done ? weight : 0;
  }

  #fieldsOf(row: Json): Fields {
    const below = (parent: Json, path: string): [string, Json][] =>
      Object.entries(typeof parent === "object" && parent || {}).flatMap(([key, value]) => {
        const own = path + JSON.stringify(key);
        return isObject(value) && Object.keys(value).length > 0 ? below(value, own) : [[own, value]];
      });
    return this.#fields.getOrInsertComputed(
      row,
      () => new Map(below(row, "").map(([path, value]) => [path, { text: path + canonical(value), value }])),
    );
  }

  #isSmallEdit(old: Json, edited: Json): boolean {
    const [before, after] = [old, edited].map((value) =>
      this.#words.getOrInsertComputed(value, () => new Set(canonical(value).match(/[\p{L}\p{N}]+/gu)))
    );
    return before.size >= LONG_TEXT_WORDS &&
      before.intersection(after).size >= before.size * LONG_TEXT_SHARED_PART;
  }
}

export function canBeName(value: Json): boolean {
  if (Array.isArray(value)) return value.some(canBeName);
  return typeof value === "string" && value !== "" && !/^\d{4}-\d\d-\d\d[T ]\d/.test(value);
}
