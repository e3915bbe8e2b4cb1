/** Tells whether a saved text was probably written without an edit that had arrived before the save. */

/** The part of the edit that may be left by chance, as when both writers have added a line at the end. */
const SURVIVING_PART_MAX = 1 / 3;

/**
 * Whether `saved` lacks the edit that made `incoming` from `before`, whatever other changes it has.
 *
 * The edit is measured by the pairs of adjacent words that it added or removed. A save that builds on the edit keeps most of
 * that, even if it changes the same line again. One that starts from `before` keeps almost nothing.
 */
export function undoesEdit(before: string, incoming: string, saved: string): boolean {
  if (saved === before) return incoming !== before;
  const [inBefore, inIncoming, inSaved] = [before, incoming, saved].map(wordPairsOf);
  let edited = 0;
  let surviving = 0;
  for (const pair of new Set([...inBefore.keys(), ...inIncoming.keys()])) {
    const count = inBefore.get(pair) ?? 0;
    const byEdit = (inIncoming.get(pair) ?? 0) - count;
    const bySave = (inSaved.get(pair) ?? 0) - count;
    edited += Math.abs(byEdit);
    if (byEdit * bySave > 0) surviving += Math.min(Math.abs(byEdit), Math.abs(bySave));
  }
  return edited > 0 && surviving / edited <= SURVIVING_PART_MAX;
}

/**
 * The stricter test for an edit that nobody here has read, so that the save cannot be a correction of it. `undoesEdit` does not see
 * white space, and takes a new row of a table for a correction of a similar one.
 */
export function undoesUnreadEdit(before: string, incoming: string, saved: string): boolean {
  const [inBefore, inIncoming, inSaved] = [before, incoming, saved].map((text) => text.split(/\r?\n/));
  return lacksAddedLines(inBefore, inIncoming, inSaved) || hasPartedLines(inBefore, inIncoming, inSaved);
}

/** Whether the save keeps the lines that the edit has left alone, and lacks one that it has added. A rewrite of the same lines does not count. */
function lacksAddedLines(before: string[], incoming: string[], saved: string[]): boolean {
  const [inBefore, inIncoming, inSaved] = [before, incoming, saved].map((lines) => new Set(lines));
  const added = inIncoming.difference(inBefore);
  return added.size > inBefore.difference(inIncoming).size && !added.isSubsetOf(inSaved) &&
    inBefore.intersection(inIncoming).isSubsetOf(inSaved);
}

/** Whether two lines that the edit has changed or parted are neighbours again. */
function hasPartedLines(before: string[], incoming: string[], saved: string[]): boolean {
  const [inBefore, inIncoming, inSaved] = [before, incoming, saved].map(pairsOf);
  return inBefore.entries().some(([pair, count]) =>
    Math.min(count, inSaved.get(pair) ?? 0) > (inIncoming.get(pair) ?? 0)
  );
}

function wordPairsOf(text: string): Map<string, number> {
  return pairsOf(text.match(/[\p{L}\p{N}]+|\S/gu) ?? []);
}

/** How often each pair of adjacent words or lines occurs. The start and the end of the text count too. */
function pairsOf(parts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  let previous = "\0";
  for (const part of [...parts, "\0"]) {
    const pair = `${previous}\n${part}`;
    counts.set(pair, (counts.get(pair) ?? 0) + 1);
    previous = part;
  }
  return counts;
}
