import { diffArrays } from "diff/lib/diff/array.js";

/** Lines that both texts share, or lines of one that stand in place of the other's. Lines keep their ends. */
export interface Hunk {
  readonly isSame: boolean;
  readonly left: string[];
  readonly right: string[];
}

/** The time grows with the square of this. Texts that differ more are one hunk. */
const EDITS_MAX = 2000;

/** Only for display. The diff in lib/text has a lower limit on edits, which is part of the volume format. */
export function diffLines(leftText: string, rightText: string): Hunk[] {
  const [left, right] = [leftText, rightText].map((text): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? []);
  const changes = diffArrays(left, right, { maxEditLength: EDITS_MAX });
  if (!changes) return [{ isSame: false, left, right }];
  const hunks: Hunk[] = [];
  for (const { added, removed, value } of changes) {
    const isSame = !added && !removed;
    if (hunks.at(-1)?.isSame !== isSame) hunks.push({ isSame, left: [], right: [] });
    for (const line of value) {
      if (!added) hunks.at(-1)!.left.push(line);
      if (!removed) hunks.at(-1)!.right.push(line);
    }
  }
  return hunks;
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
