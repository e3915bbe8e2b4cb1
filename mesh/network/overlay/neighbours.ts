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

/** The neighbours of every node, as `neighboursOf` chooses them, in O(n log n). */
export function overlayOf(keys: Iterable<string>, degree = DEGREE): Map<string, string[]> {
  const all = [...new Set(keys)].sort();
  if (all.length <= degree + 1) return new Map(all.map((own) => [own, all.filter((key) => key !== own)]));
  const chosen = new Map(all.map((key) => [key, new Set<string>()]));
  for (let ring = 0; ring < degree / 2; ring++) {
    const order = all.map((key) => ({ key, place: placeOf(key, ring) }))
      .sort((a, b) => a.place < b.place ? -1 : 1);
    for (const [at, { key }] of order.entries()) {
      const next = order[(at + 1) % order.length].key;
      chosen.get(key)!.add(next);
      chosen.get(next)!.add(key);
    }
  }
  return new Map(Array.from(chosen, ([key, neighbours]) => [key, [...neighbours].sort()]));
}

function placeOf(key: string, ring: number): string {
  const digits = ring * ROTATION_DIGITS;
  return key.slice(digits) + key.slice(0, digits);
}

/** The nodes before and after `own` on one ring. */
function beside(own: string, others: readonly string[], ring: number): [string, string] {
  const start = placeOf(own, ring);
  let first: { key: string; place: string } | undefined;
  let last = first;
  for (const key of others) {
    const rotated = placeOf(key, ring);
    // Going round from `own`, the places after it come first.
    const place = (rotated > start ? "0" : "1") + rotated;
    if (first === undefined || place < first.place) first = { key, place };
    if (last === undefined || place > last.place) last = { key, place };
  }
  return [last!.key, first!.key];
}
