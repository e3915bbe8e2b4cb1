/** Decides which ids identify the rows of an edited list. A script may give two rows one id, or number all rows again. */
import { canonical, isObject, isSame, type Json } from "./json.ts";
import { canBeName } from "./row_evidence.ts";

export interface RowIds {
  /** Several rows of the old list or of the edited one have this id. */
  readonly repeated: ReadonlySet<string>;
  /**
   * The row with this id has kept no text that is only its own, and has exchanged a value with a row of another id. The rows may have been renumbered,
   * or have swapped their values. Once a list has such a row, the same goes for each of its changed rows that has kept no such text.
   *
   *     old     [{id: 1, title: "milk"}, {id: 2, title: "rent"}]
   *     edited  [{id: 1, title: "rent"}]
   */
  readonly doubtful: ReadonlySet<string>;
}

export function judgeIds(old: readonly Json[], edited: readonly Json[]): RowIds {
  const [before, after] = [old, edited].map((rows) => Map.groupBy(rows.filter(hasId), idOf));
  const repeated = new Set([...before, ...after].flatMap(([id, rows]) => rows.length > 1 ? [id] : []));
  // An unchanged row is itself, whatever the other rows look like now.
  const changed = (rows: readonly Json[], others: typeof before) =>
    rows.filter(hasId).filter((row) => repeated.has(idOf(row)) || !isSame(row, others.get(idOf(row))?.[0]));
  const changedOld = changed(old, after);
  const changedNew = changed(edited, before);
  const oldHolders = holdersOfValues(changedOld);
  const kept = new Set<string>();
  const exchanged = new Set<string>();
  for (const [text, { value, ids: to }] of holdersOfValues(changedNew)) {
    const from = oldHolders.get(text)?.ids;
    if (from === undefined) continue;
    const losers = from.difference(to);
    const gainers = to.difference(from);
    if (losers.size > 0 && gainers.size > 0) { for (const id of losers.union(gainers)) exchanged.add(id); }
    else if (from.union(to).size === 1 && canBeName(value)) kept.add([...to][0]);
  }
  // Nobody renumbers ids that are no numbers, such as "lamp" and "fan".
  const mayBeRenumbered = (id: string) => !kept.has(id) && /\d"?$/.test(id);
  const isRenumbered = exchanged.values().some(mayBeRenumbered);
  const suspects = isRenumbered ? [...changedOld, ...changedNew].map(idOf) : [];
  return { repeated, doubtful: new Set(suspects.filter(mayBeRenumbered)) };
}

export function hasId(item: Json): item is { id: Json } {
  return isObject(item) && item.id !== undefined && item.id !== null;
}

export function idOf(row: { id: Json }): string {
  return `id ${canonical(row.id)}`;
}

export function withoutId(json: Json): Json {
  if (!isObject(json)) return json;
  const { id: _id, ...rest } = json;
  return rest;
}

/** The ids of the rows that have each value, under whatever key. All fields of a row together count as one more value. */
function holdersOfValues(rows: readonly { id: Json }[]): Map<string, { value: Json; ids: Set<string> }> {
  const holders = new Map<string, { value: Json; ids: Set<string> }>();
  for (const row of rows) {
    const fields = withoutId(row);
    for (const value of [fields, ...valuesIn(fields)]) {
      holders.getOrInsert(canonical(value), { value, ids: new Set() }).ids.add(idOf(row));
    }
  }
  return holders;
}

/** The texts, numbers and lists in an object, at any depth. */
function valuesIn(json: Json): Json[] {
  if (isObject(json)) return Object.values(json).flatMap(valuesIn);
  return json === null || typeof json === "boolean" ? [] : [json];
}
