import { diffLines, withMarkers } from "./diff.ts";

/** `lines` take the place of the base's lines from `start` up to `end`. */
interface Edit {
  readonly side: number;
  readonly start: number;
  readonly end: number;
  readonly lines: readonly string[];
}

/**
 * Merges two edits of one text. Only passages that both have changed, and differently, come between markers.
 *
 *     Theirs: changes line 12
 *     Yours: changes line 1
 *     Result: both changes, and no conflict
 */
export function mergeEdits(
  base: string,
  sides: readonly [string, string],
  names: readonly [string, string],
): { text: string; hasConflict: boolean } {
  const lines = base.match(/[^\n]*\n|[^\n]+/g) ?? [];
  const edits = sides.flatMap((text, side) => editsOf(base, text, side)).sort((a, b) =>
    a.start - b.start || a.end - b.end
  );
  const passages: Edit[][] = [];
  for (const edit of edits) {
    if (passages.at(-1)?.some((earlier) => collide(earlier, edit))) passages.at(-1)!.push(edit);
    else passages.push([edit]);
  }
  let hasConflict = false;
  const merged = passages.map((passage): Edit => {
    if (passage.length === 1) return passage[0];
    const [{ start }] = passage;
    const end = Math.max(...passage.map(({ end }) => end));
    const [left, right] = [0, 1].map((side) =>
      applied(lines, passage.filter((edit) => edit.side === side), start, end)
    );
    hasConflict ||= left !== right;
    return { ...passage[0], end, lines: [withMarkers(left, right, names)] };
  });
  return { text: applied(lines, merged, 0, lines.length), hasConflict };
}

function editsOf(base: string, text: string, side: number): Edit[] {
  let end = 0;
  return diffLines(base, text).flatMap(({ isSame, left, right }) => {
    end += left.length;
    return isSame ? [] : [{ side, start: end - left.length, end, lines: right }];
  });
}

/** Neighbours collide if one of them adds lines, since the order of the lines between them is then unknown. */
function collide(earlier: Edit, later: Edit): boolean {
  const grows = ({ start, end, lines }: Edit) => lines.length > end - start;
  return later.start < earlier.end || later.start === earlier.end && (grows(earlier) || grows(later));
}

function applied(base: readonly string[], edits: readonly Edit[], from: number, to: number): string {
  let text = "";
  for (const { start, end, lines } of edits) {
    text += base.slice(from, start).join("") + lines.join("");
    from = end;
  }
  return text + base.slice(from, to).join("");
}
