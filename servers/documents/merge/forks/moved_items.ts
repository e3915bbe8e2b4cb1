import { type Json, keyOf } from "../../json/mod.ts";

/**
 * A move is a removal and an insertion. So if two writers move an item, it appears twice, and if one moves it while the other
 * removes it, it stays. Returns such items, with their indexes in `merged`.
 *
 *     base     ["c", "a"]
 *     writers  ["a", "c"] and ["a"]
 *     merged   ["a", "c"]
 */
export function* movedItems(
  base: Json[],
  writers: Json[][],
  merged: Json[],
): Generator<["twice" | "kept", number]> {
  const [inBase, inMerged, ...inWriters] = [base, merged, ...writers]
    .map((list) => Map.groupBy(list.keys(), (i) => keyOf(list[i])));
  for (const [key, { length: before }] of inBase) {
    const places = inMerged.get(key) ?? [];
    const counts = inWriters.map((one) => one.get(key)?.length ?? 0);
    if (places.length > Math.max(before, ...counts)) yield ["twice", places.at(-1)!];
    else if (Math.min(...counts) < Math.min(before, places.length)) yield ["kept", places.at(-1)!];
  }
}
