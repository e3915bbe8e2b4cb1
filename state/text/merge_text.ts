import { MERGE_BYTES_MAX, mergeableText } from "../tree/mod.ts";
import { changesOf, type LineChange, linesOf } from "../../lib/text/line_changes.ts";

/**
 * Honest replicas seldom leave more than two sides. The limit bounds the work that a faulty one can cause
 * with thousands of authors.
 */
const SIDES_MAX = 64;

const encoder = new TextEncoder();

/**
 * A three-way merge by lines, for any number of sides with one base. It takes each side's changes, unless
 * another side changed the same or adjacent lines. Identical changes count once. So every line of the result
 * was written by some side.
 *
 *     A: changes line 1 of f.md
 *     B: changes line 3 of f.md
 *     Both show: f.md with both changes
 *
 * Returns undefined if changes overlap or adjoin, or if a text is too long or not UTF-8. Either all sides
 * merge or none do.
 *
 *     A: changes line 1 of f.md
 *     B: changes line 2 of f.md
 *     Both show: B's text as f.md, and A's as f.md.conflict-…
 *
 * The result depends only on the bytes, not on the order of the sides, so every replica gets the same.
 */
export function mergeText(base: Uint8Array, sides: readonly Uint8Array[]): Uint8Array | undefined {
  const baseText = mergeableText(base);
  if (baseText === undefined || sides.length > SIDES_MAX) return undefined;
  const lines = linesOf(baseText);
  const changes: LineChange[] = [];
  for (const side of sides) {
    const text = mergeableText(side);
    if (text === undefined) return undefined;
    changes.push(...changesOf(lines, linesOf(text)));
  }
  const merged = disjoint(changes);
  if (merged === undefined) return undefined;
  const bytes = encoder.encode(apply(lines, merged));
  // The result can exceed the limit although no side does.
  return bytes.length > MERGE_BYTES_MAX ? undefined : bytes;
}

/** Sorts the changes and drops duplicates. Undefined if two overlap or adjoin. */
function disjoint(changes: readonly LineChange[]): LineChange[] | undefined {
  const sorted = [...changes].sort((a, b) => a.start - b.start || a.end - b.end);
  const found: LineChange[] = [];
  for (const change of sorted) {
    const last = found.at(-1);
    if (last !== undefined && change.start <= last.end) {
      if (!isSame(change, last)) return undefined;
    } else found.push(change);
  }
  return found;
}

function isSame(a: LineChange, b: LineChange): boolean {
  return a.start === b.start && a.end === b.end && a.lines.length === b.lines.length &&
    a.lines.every((line, i) => line === b.lines[i]);
}

function apply(lines: readonly string[], changes: readonly LineChange[]): string {
  const merged: string[] = [];
  let at = 0;
  for (const { start, end, lines: inserted } of changes) {
    merged.push(lines.slice(at, start).join(""), inserted.join(""));
    at = end;
  }
  return merged.join("") + lines.slice(at).join("");
}
