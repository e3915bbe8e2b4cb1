import { FieldIndex } from "./field_index.ts";
import { canonical, isSame, type Json } from "./json.ts";
import { RowEvidence } from "./row_evidence.ts";
import { hasId, idOf, judgeIds, withoutId } from "./row_ids.ts";

/** An item's index in the old list, and its index in the new one. */
type Pair = readonly [number, number];

/** Up to this many pairs of items, each is compared with each. */
const COMPARISONS_MAX = 40_000;
const SAME = 1000;

/**
 * Decides which items of an edited list are the old ones. The pairs ascend in both lists. All other items count as removed or
 * added, and so does one that has moved, since Automerge cannot move.
 *
 *     old   [{id: 1, done: false}, "tea"]
 *     new   ["jam", {id: 1, done: true}]
 *     pairs [0, 1]
 */
export function align(old: readonly Json[], edited: readonly Json[]): Pair[] {
  const { repeated, doubtful } = judgeIds(old, edited);
  const unfit = repeated.union(doubtful);
  const keyHere = (item: Json) => hasId(item) && unfit.has(idOf(item)) ? canonical(item) : keyOf(item);
  const oldKeys = old.map(keyHere);
  const newKeys = edited.map(keyHere);
  const inOld = Map.groupBy(oldKeys.keys(), (i) => oldKeys[i]);
  const inNew = Map.groupBy(newKeys.keys(), (j) => newKeys[j]);
  const isUnique = (key: string) => inOld.get(key)?.length === 1 && inNew.get(key)?.length === 1;
  const isKept = (key: string) => inOld.get(key)?.length === inNew.get(key)?.length;

  function score(i: number, j: number): number {
    if (oldKeys[i] === newKeys[j]) return SAME;
    // An item that is elsewhere now was not edited. Otherwise sorting would mix the fields of different items.
    const alike = isKept(oldKeys[i]) || isKept(newKeys[j]) ? 0 : likenessHere(old[i], edited[j]);
    return alike > 0 && (isPlain(old[i]) || isBestMatch(i, j)) ? alike : 0;
  }

  /** Rows that share an id are told apart like rows without one. */
  function likenessHere(a: Json, b: Json): number {
    const sharesId = hasId(a) && hasId(b) && idOf(a) === idOf(b) && repeated.has(idOf(a));
    return sharesId ? likeness(withoutId(a), withoutId(b)) : likeness(a, b);
  }

  let evidence: RowEvidence | undefined;
  let oldFields: FieldIndex | undefined;
  let newFields: FieldIndex | undefined;
  /** A wrong pair would give one row the concurrent edits of another. Without a pair, those edits are listed as conflicts. */
  function isBestMatch(i: number, j: number): boolean {
    const kept = (i: number, j: number) =>
      (evidence ??= new RowEvidence(old, edited)).weigh(old[i], edited[j]);
    const own = kept(i, j);
    if (own === 0) return false;
    const isOldRival = (k: number) =>
      oldKeys[k] !== oldKeys[i] && !inNew.has(oldKeys[k]) && kept(k, j) >= own;
    const isNewRival = (k: number) =>
      newKeys[k] !== newKeys[j] && !inOld.has(newKeys[k]) && kept(i, k) >= own;
    return !(oldFields ??= new FieldIndex(old)).candidatesFor(edited[j]).some(isOldRival) &&
      !(newFields ??= new FieldIndex(edited)).candidatesFor(old[i]).some(isNewRival);
  }

  const unique = oldKeys.flatMap((key, i): Pair[] => isUnique(key) ? [[i, inNew.get(key)![0]]] : []);
  const anchors: Pair[] = [[-1, -1], ...longestAscending(unique), [old.length, edited.length]];
  return anchors.slice(1).flatMap((anchor, k) => [...between(anchors[k], anchor, score), anchor]).slice(
    0,
    -1,
  );
}

/** Finds an item wherever it is in its list. Several items may have one key. */
export function keyOf(item: Json): string {
  return hasId(item) ? idOf(item) : canonical(item);
}

function isPlain(value: Json): boolean {
  return typeof value !== "object" || value === null;
}

/** Objects and lists are alike if they share half of their fields. A plain value may replace any other. */
export function likeness(a: Json, b: Json): number {
  if (isPlain(a) || isPlain(b)) return isPlain(a) && isPlain(b) ? 0.001 : 0;
  if (Array.isArray(a) !== Array.isArray(b) || hasId(a) && hasId(b)) return 0;
  const fields = Object.entries(a!);
  const shared = fields.filter(([key, value]) => isSame(value, (b as Record<string, Json>)[key]));
  // Two tasks that have only `"done": false` in common are different tasks.
  const isTelling = ([, value]: [string, Json]) => Boolean(value) && value !== true;
  if (fields.some(isTelling) && !shared.some(isTelling)) return 0;
  const part = fields.length === 0 ? 0.5 : shared.length / fields.length;
  return part >= 0.5 ? part : 0;
}

/** The most pairs whose second indexes ascend too, by patience sorting. */
function longestAscending(pairs: readonly Pair[]): Pair[] {
  const tops: Pair[] = [];
  const previous = new Map<Pair, Pair | undefined>();
  for (const pair of pairs) {
    let low = 0;
    for (let high = tops.length; low < high;) {
      const middle = (low + high) >> 1;
      if (tops[middle][1] < pair[1]) low = middle + 1;
      else high = middle;
    }
    previous.set(pair, tops[low - 1]);
    tops[low] = pair;
  }
  const found: Pair[] = [];
  for (let pair = tops.at(-1); pair; pair = previous.get(pair)) found.push(pair);
  return found.reverse();
}

/** The pairs with the best total score between two known ones. */
function between(
  [i, j]: Pair,
  [endI, endJ]: Pair,
  score: (i: number, j: number) => number,
): Pair[] {
  const pairs: Pair[] = [];
  const tail: Pair[] = [];
  for (i++, j++; i < endI && j < endJ && score(i, j) === SAME;) pairs.push([i++, j++]);
  while (i < endI && j < endJ && score(endI - 1, endJ - 1) === SAME) tail.push([--endI, --endJ]);
  tail.reverse();
  if (i === endI || j === endJ) return pairs.concat(tail);
  if ((endI - i) * (endJ - j) > COMPARISONS_MAX) {
    for (; i < endI && endI - i === endJ - j; i++, j++) if (score(i, j) > 0) pairs.push([i, j]);
    return pairs.concat(tail);
  }
  // best[n][m] is the total for the last n old items and the last m new ones.
  const best = Array.from({ length: endI - i + 1 }, () => new Float64Array(endJ - j + 1));
  for (let n = 1; n <= endI - i; n++) {
    for (let m = 1; m <= endJ - j; m++) {
      best[n][m] = Math.max(best[n - 1][m], best[n][m - 1], best[n - 1][m - 1] + score(endI - n, endJ - m));
    }
  }
  while (i < endI && j < endJ) {
    const total = best[endI - i][endJ - j];
    const own = score(i, j);
    if (own > 0 && total === best[endI - i - 1][endJ - j - 1] + own) pairs.push([i++, j++]);
    else if (total === best[endI - i - 1][endJ - j]) i++;
    else j++;
  }
  return pairs.concat(tail);
}
