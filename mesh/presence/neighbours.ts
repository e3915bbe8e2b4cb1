/** The most neighbours of a node. In a group of up to 7 nodes, all are neighbours. */
export const DEGREE = 6;

/** The digits by which a key is rotated from one ring to the next. */
const ROTATION_DIGITS = 8;

/**
 * The neighbours of `own` in a group of nodes, in the order of their keys. `keys` may include `own`.
 *
 * The nodes stand on `degree / 2` rings: the first in the order of their keys, the others in the order of the rotated keys.
 * A node's neighbours stand next to it on some ring. Keys are random, so the rings form a random regular graph (Law and Siu,
 * "Distributed construction of random expander networks", 2003):
 *
 * 1. It is symmetric: two nodes that see the same group choose each other, or neither does.
 * 2. It is connected, and its diameter grows with the logarithm of the group's size.
 * 3. A node that comes or goes changes the neighbours of its own neighbours only.
 */
export function neighboursOf(own: string, keys: Iterable<string>, degree = DEGREE): string[] {
  const others = [...new Set(keys)].filter((key) => key !== own);
  if (others.length <= degree) return others.sort();
  const chosen = new Set<string>();
  for (let ring = 0; ring < degree / 2; ring++) {
    for (const key of beside(own, others, ring)) chosen.add(key);
  }
  return [...chosen].sort();
}

/** The nodes before and after `own` on one ring. */
function beside(own: string, others: readonly string[], ring: number): [string, string] {
  const digits = ring * ROTATION_DIGITS;
  const placeOf = (key: string) => key.slice(digits) + key.slice(0, digits);
  const start = placeOf(own);
  let first: { key: string; place: string } | undefined;
  let last = first;
  for (const key of others) {
    const rotated = placeOf(key);
    // Going round from `own`, the places after it come first.
    const place = (rotated > start ? "0" : "1") + rotated;
    if (first === undefined || place < first.place) first = { key, place };
    if (last === undefined || place > last.place) last = { key, place };
  }
  return [last!.key, first!.key];
}
