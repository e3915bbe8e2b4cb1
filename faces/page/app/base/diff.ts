/** Lines that both texts share, or lines of one that stand in place of the other's. Lines keep their ends. */
export interface Hunk {
  readonly isSame: boolean;
  readonly left: string[];
  readonly right: string[];
}

/** The trace grows with the square of this. Texts that differ more are one hunk. */
const EDITS_MAX = 2000;

/**
 * Myers, "An O(ND) Difference Algorithm and Its Variations" (1986), section 3. The diff in lib/text is not used here:
 * its results and its lower limit on edits are part of the volume format, while this one only serves the display.
 */
export function diffLines(leftText: string, rightText: string): Hunk[] {
  const [left, right] = [leftText, rightText].map((text): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? []);
  const trace = shortestEdit(left, right);
  if (!trace) return [{ isSame: false, left, right }];
  const hunks: Hunk[] = [];
  const hunk = (isSame: boolean) => {
    if (hunks.at(-1)?.isSame !== isSame) hunks.push({ isSame, left: [], right: [] });
    return hunks.at(-1)!;
  };
  for (let d = trace.length - 1, x = left.length, y = right.length; d >= 0; d--) {
    const { start, isInsert } = step(trace, d, x - y);
    while (x > start) {
      hunk(true).left.push(left[--x]);
      hunk(true).right.push(right[--y]);
    }
    if (d === 0) break;
    if (isInsert) hunk(false).right.push(right[--y]);
    else hunk(false).left.push(left[--x]);
  }
  return hunks.reverse().map(({ isSame, left, right }) => ({
    isSame,
    left: left.reverse(),
    right: right.reverse(),
  }));
}

/** Row d holds, at (k + d) / 2, the furthest x that d edits reach on diagonal k. */
function shortestEdit(left: string[], right: string[]): number[][] | undefined {
  const trace: number[][] = [];
  for (let d = 0; d <= EDITS_MAX; d++) {
    trace.push([]);
    for (let k = -d; k <= d; k += 2) {
      let x = step(trace, d, k).start;
      while (x < left.length && left[x] === right[x - k]) x++;
      trace[d].push(x);
      if (x >= left.length && x - k >= right.length) return trace;
    }
  }
}

function step(trace: number[][], d: number, k: number): { start: number; isInsert: boolean } {
  if (d === 0) return { start: 0, isInsert: false };
  const below = trace[d - 1][(k + d) / 2 - 1];
  const above = trace[d - 1][(k + d) / 2];
  const isInsert = k === -d || k !== d && below < above;
  return { start: isInsert ? above : below + 1, isInsert };
}

/** One text with both sides of each difference between git's markers. */
export function withMarkers(left: string, right: string, names: readonly [string, string]): string {
  const ended = (lines: string[]) => lines.join("").replace(/[^\n]$/, "$&\n");
  return diffLines(left, right).map((hunk) =>
    hunk.isSame
      ? hunk.left.join("")
      : `<<<<<<< ${names[0]}\n${ended(hunk.left)}=======\n${ended(hunk.right)}>>>>>>> ${names[1]}\n`
  ).join("");
}
