import { diffArrays } from "diff/lib/diff/array.js";
import { diffLines } from "../base/diff.ts";

/** The time grows with the square of this. */
const EDITS_MAX = 2000;

/**
 * Where a cursor belongs after a text has changed around it.
 *
 *     Before: "b|\n"
 *     After: "a\nb\n"
 *     Result: "a\nb|\n"
 */
export function cursorInText(before: string, after: string, cursor: number): number {
  let from = 0;
  let to = 0;
  for (const hunk of diffLines(before, after)) {
    const left = hunk.left.join("");
    const right = hunk.right.join("");
    if (cursor < from + left.length) return to + cursorInPassage(left, right, cursor - from);
    from += left.length;
    to += right.length;
  }
  return after.length;
}

/** The cursor stays behind the last character before it that both passages have. */
export function cursorInPassage(before: string, after: string, cursor: number): number {
  const changes = diffArrays([...before], [...after], { maxEditLength: EDITS_MAX }) ?? [];
  let from = 0;
  let to = 0;
  for (const { added, removed, value } of changes) {
    const { length } = value.join("");
    if (from === cursor) break;
    if (!added && cursor <= from + length) return removed ? to : to + cursor - from;
    if (!added) from += length;
    if (!removed) to += length;
  }
  return to;
}
