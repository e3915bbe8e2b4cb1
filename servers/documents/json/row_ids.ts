/** Decides which ids identify the rows of an edited list. A script may give two rows one id, or number all rows again. */
import { canonical, isObject, isSame, type Json } from "./json.ts";
import { canBeName } from "./row_evidence.ts";

export interface RowIds {
  /** Several rows of the old list or of the edited one have this id. */
  readonly repeated: ReadonlySet<string>;
  /**
   * The row with this id has kept none of its names, and has exchanged one with a row of another id. The rows may have been renumbered,
   * or have swapped their values.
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
  const oldHolders = holdersOfNames(changed(old, after));
  const kept = new Set<string>();
  const exchanged = new Set<string>();
  for (const [name, to] of holdersOfNames(changed(edited, before))) {
    const from = oldHolders.get(name);
    if (from?.length !== 1 || to.length !== 1) continue;
    if (from[0] === to[0]) kept.add(to[0]);
    else exchanged.add(from[0]).add(to[0]);
  }
  return { repeated, doubtful: exchanged.difference(kept) };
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

/** The ids of the rows that have each name. A row's names are its texts, and all of its fields taken together. */
function holdersOfNames(rows: readonly { id: Json }[]): Map<string, string[]> {
  const holders = new Map<string, string[]>();
  for (const row of rows) {
    const fields = withoutId(row);
    const texts = Object.entries(fields!).filter(([, value]) => canBeName(value));
    for (const name of [fields, ...texts]) holders.getOrInsert(canonical(name), []).push(idOf(row));
  }
  return holders;
}
