/** Replaces the old text's lines from `start` to `end` (exclusive) with `lines`. */
export interface LineChange {
  readonly start: number;
  readonly end: number;
  readonly lines: readonly string[];
}

/**
 * Beyond this edit distance, all differing lines count as one change, since the work is quadratic in the
 * distance.
 */
const EDITS_MAX = 1024;

/**
 * Splits a text into lines that keep their `\n`, so a last line without one differs from the same line with
 * one. `\r` is part of its line.
 */
export function linesOf(text: string): string[] {
  return text.match(/[^\n]*\n|[^\n]+/g) ?? [];
}

/**
 * The diff of two texts, in order, with at least one unchanged line between two changes.
 *
 * Every replica computes merges for itself, and all releases must get the same result: a different diff would
 * be a different volume format. So this is our own code and not a library. `state/text/merge_text_test.ts` pins its
 * results.
 */
export function changesOf(before: readonly string[], after: readonly string[]): LineChange[] {
  let head = 0;
  while (head < before.length && head < after.length && before[head] === after[head]) head++;
  let end = before.length;
  let newEnd = after.length;
  // The common suffix is not stripped first, so that each line pairs with its earliest match.
  let same = commonLines(before.slice(head), after.slice(head));
  if (same === undefined) {
    same = [];
    while (end > head && newEnd > head && before[end - 1] === after[newEnd - 1]) {
      end--;
      newEnd--;
    }
  }
  const changes: LineChange[] = [];
  let i = head;
  let j = head;
  for (const [x, y] of [...same.map(([x, y]) => [x + head, y + head]), [end, newEnd]]) {
    if (x > i || y > j) changes.push({ start: i, end: x, lines: after.slice(j, y) });
    i = x + 1;
    j = y + 1;
  }
  return movedDown(before, changes);
}

/**
 * Where lines repeat, an insertion or removal fits at several positions: a `}` and a blank line end both an
 * added function and the one before it. This moves each change to its last position, so that two sides with
 * the same edit get the same change, whatever else they did.
 */
function movedDown(before: readonly string[], changes: readonly LineChange[]): LineChange[] {
  const moved: LineChange[] = [];
  for (let change of changes.toReversed()) {
    for (;;) {
      const next = moved.at(-1);
      change = slid(before, change, next?.start ?? before.length);
      if (next === undefined || change.end < next.start) break;
      moved.pop();
      change = { start: change.start, end: next.end, lines: [...change.lines, ...next.lines] };
    }
    moved.push(change);
  }
  return moved.reverse();
}

/** Slides a pure insertion or removal down as far as it fits, at most to `limit`. */
function slid(before: readonly string[], change: LineChange, limit: number): LineChange {
  const { start, end, lines } = change;
  let by = 0;
  if (start === end) {
    while (end + by < limit && before[end + by] === lines[by % lines.length]) by++;
    const turn = by % lines.length;
    return by === 0
      ? change
      : { start: start + by, end: end + by, lines: [...lines.slice(turn), ...lines.slice(0, turn)] };
  }
  if (lines.length > 0) return change;
  while (end + by < limit && before[end + by] === before[start + by]) by++;
  return by === 0 ? change : { start: start + by, end: end + by, lines };
}

/**
 * The index pairs of a longest common subsequence; undefined beyond EDITS_MAX. This is the greedy algorithm
 * of E. Myers, "An O(ND) Difference Algorithm and Its Variations" (1986), with its names: V holds, for each
 * diagonal k, the furthest point that a path of D differences reaches.
 */
function commonLines(a: readonly string[], b: readonly string[]): [number, number][] | undefined {
  const n = a.length;
  const m = b.length;
  const max = Math.min(n + m, EDITS_MAX);
  const v = new Int32Array(2 * max + 2);
  const trace: Int32Array[] = [];
  for (let d = 0; d <= max; d++) {
    trace.push(v.slice(max - d, max + d + 2));
    for (let k = -d; k <= d; k += 2) {
      const down = k === -d || k !== d && v[max + k - 1] < v[max + k + 1];
      let x = down ? v[max + k + 1] : v[max + k - 1] + 1;
      while (x < n && x - k < m && a[x] === b[x - k]) x++;
      v[max + k] = x;
      if (x >= n && x - k >= m) return backtrack(trace, d, n, m);
    }
  }
}

function backtrack(trace: readonly Int32Array[], edits: number, n: number, m: number): [number, number][] {
  const pairs: [number, number][] = [];
  let x = n;
  let y = m;
  for (let d = edits; d >= 0; d--) {
    // `trace[d]` is V as it was before step d, from diagonal −d on.
    const v = (k: number) => trace[d][k + d] ?? 0;
    const k = x - y;
    const down = k === -d || k !== d && v(k - 1) < v(k + 1);
    const from = d === 0 ? 0 : down ? v(k + 1) : v(k - 1);
    const fromY = d === 0 ? 0 : from - (down ? k + 1 : k - 1);
    while (x > from && y > fromY && x > 0 && y > 0 && (d === 0 || x > (down ? from : from + 1))) {
      pairs.push([--x, --y]);
    }
    x = from;
    y = fromY;
  }
  return pairs.reverse();
}
