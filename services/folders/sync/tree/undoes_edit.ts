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
 * Whether `saved` has none of the lines that the edit added, and all that it removed. Two writers who each add a row to a table
 * use so many equal words that `undoesEdit` takes one row for a correction of the other. It cannot be one if nobody has read that.
 */
export function lacksEditedLines(before: string, incoming: string, saved: string): boolean {
  const [inBefore, inIncoming, inSaved] = [before, incoming, saved].map((text) =>
    new Set(text.split("\n").map((line) => line.trim()).filter((line) => line !== ""))
  );
  const added = inIncoming.difference(inBefore);
  return added.size > 0 && added.isDisjointFrom(inSaved) &&
    inBefore.difference(inIncoming).isSubsetOf(inSaved);
}

/** How often each pair occurs. The start and the end of the text count as words. */
function wordPairsOf(text: string): Map<string, number> {
  const counts = new Map<string, number>();
  let previous = "";
  for (const word of [...text.match(/[\p{L}\p{N}]+|\S/gu) ?? [], ""]) {
    const pair = `${previous} ${word}`;
    counts.set(pair, (counts.get(pair) ?? 0) + 1);
    previous = word;
  }
  return counts;
}
