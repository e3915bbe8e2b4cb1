/** Decides which ids identify the rows of an edited list. A script may give two rows one id, or number all rows again. */
import { canonical, isObject, isSame, type Json } from "./json.ts";
import { canBeName } from "./row_evidence.ts";

type Row = { id: Json };

export interface RowIds {
  /** Several rows of the old list or of the edited one have this id. */
  readonly repeated: ReadonlySet<string>;
  /**
   * The row with this id has kept no text that is only its own, and has exchanged a value with a row of another id. The rows may have been renumbered,
   * or have swapped their values. Once a list has such a row, the same goes for each of its changed rows that has kept no such text.
   *
   *     old     [{id: 1, title: "milk"}, {id: 2, title: "rent"}]
   *     edited  [{id: 1, title: "rent"}]
   *
   * The ids that may have been handed out again are doubtful too: see `takenOver`.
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
  const suspects = isRenumbered
    ? [...changedOld, ...changedNew].map(idOf)
    : takenOver(old.filter(hasId), changedOld, after);
  return { repeated, doubtful: new Set(suspects.filter(mayBeRenumbered)) };
}

/**
 * The ids that other rows may have taken over, although no value shows it. A script hands out an id again by counting on from the
 * highest one, or by numbering all rows. Either way the row with the highest id is gone, or has none of its words left.
 */
function takenOver(
  old: readonly Row[],
  changed: readonly Row[],
  after: ReadonlyMap<string, readonly Row[]>,
): string[] {
  const numbered = old.filter(({ id }) => Number.isInteger(Number(id)));
  if (numbered.length === 0) return [];
  const highest = numbered.reduce((a, b) => Number(b.id) > Number(a.id) ? b : a);
  if (!changed.includes(highest)) return [];
  const rowsWith = Map.groupBy(old.flatMap((row) => [...wordsOf(row)]), (word) => word);
  const hasLostItsWords = (row: Row) => {
    const own = [...wordsOf(row)].filter((word) => rowsWith.get(word)!.length === 1);
    const now = wordsOf(after.get(idOf(row))?.[0] ?? null);
    return own.length > 0 && !own.some((word) => now.has(word));
  };
  return hasLostItsWords(highest) ? changed.filter(hasLostItsWords).map(idOf) : [];
}

function wordsOf(row: Json): Set<string> {
  const texts = valuesIn(withoutId(row)).flat().filter((value) => canBeName(value));
  return new Set(texts.join(" ").toLowerCase().match(/[\p{L}\p{N}]+/gu));
}

export function hasId(item: Json): item is Row {
  return isObject(item) && item.id !== undefined && item.id !== null;
}

export function idOf(row: Row): string {
  return `id ${canonical(row.id)}`;
}

export function withoutId(json: Json): Json {
  if (!isObject(json)) return json;
  const { id: _id, ...rest } = json;
  return rest;
}

/** The ids of the rows that have each value, under whatever key. All fields of a row together count as one more value. */
function holdersOfValues(rows: readonly Row[]): Map<string, { value: Json; ids: Set<string> }> {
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
