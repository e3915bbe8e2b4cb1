/** Edits a text in place, so that a small edit is a small change and the text keeps its formatting. */
import { NineError } from "lux9";
import { changesOf } from "../../../lib/text/line_changes.ts";
import { canonical, pointerOf } from "../json/mod.ts";
import type { Backend } from "./engine.ts";
import { BLOCK, type Mark, type StoredValue } from "./stored_value.ts";

/** Replaces the old text from `start` to `end` (exclusive). Like Automerge, it counts UTF-16 code units. */
export interface Splice {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** A word, or any other character. Chinese and Japanese have no spaces between their words. */
const TOKEN = /[[\p{L}\p{M}\p{N}]--[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]]+|[^]/gv;

/** The splices in ascending order. Whole words are compared, so that the letters of one word do not end up in another. */
export function splicesBetween(old: string, wanted: string): Splice[] {
  const tokens: string[] = old.match(TOKEN) ?? [];
  const offsets = [0];
  for (const { length } of tokens) offsets.push(offsets.at(-1)! + length);
  return changesOf(tokens, wanted.match(TOKEN) ?? []).map(({ start, end, lines }) =>
    trimmed(old, { start: offsets[start], end: offsets[end], text: lines.join("") })
  );
}

/** The splices for a text with marks or blocks. Throws if they would lose formatting that the writer may have meant to move. */
export function formattedSplices(old: StoredValue, wanted: string): Splice[] {
  const text = old.json as string;
  const splices = splicesBetween(text, wanted).map((one, i, all) =>
    alignedWithBlock(text, one, all[i - 1]?.end ?? 0)
  );
  const refuse = (fault: string): never => {
    throw new NineError(
      "EINVAL",
      `The save ${fault} of the rich text ${
        pointerOf(old.path)
      }, whose formatting JSON cannot carry along. ` +
        "Make that edit in an application",
    );
  };
  if (old.blocks.size > 0 && splices.some((one) => one.text.includes(BLOCK))) {
    refuse("adds or moves a block (U+FFFC)");
  }
  for (const { start, end } of [...old.marks, ...distinctParagraphs(old)]) {
    const passage = text.slice(start, end).trim();
    const isCut = splices.some((one) =>
      text.slice(Math.max(one.start, start), Math.min(one.end, end)).trim()
    );
    if (isCut && wanted.split(passage).length >= text.split(passage).length) {
      refuse(`moves the passage ${JSON.stringify(passage.slice(0, 40).toWellFormed())}`);
    }
  }
  return splices;
}

/** Whether the splices delete a block, or the whole of a marked passage. */
export function removesFormatting({ marks, blocks }: StoredValue, splices: readonly Splice[]): boolean {
  return [...marks, ...blocks.keys().map((at) => ({ start: at, end: at + 1 }))].some(({ start, end }) =>
    splices.some((one) => one.start <= start && end <= one.end)
  );
}

/** As in a word processor, new text gets the marks of the text that it replaces. `marks` are those before the splices. */
export function applySplices(
  doc: Backend,
  id: string,
  splices: readonly Splice[],
  marks: readonly Mark[],
): void {
  for (const { start, end, text } of splices.toReversed()) doc.splice(id, start, end - start, text);
  if (marks.length === 0 || splices.length === 0) return;
  const present = doc.marks(id);
  const covering = (all: readonly Mark[], start: number, end: number) =>
    all.filter((mark) => mark.start <= start && end <= mark.end);
  let shift = 0;
  for (const { start, end, text } of splices) {
    const range = { start: start + shift, end: start + shift + text.length, expand: "none" } as const;
    shift += text.length - (end - start);
    if (start === end || !text) continue;
    const kept = covering(present, range.start, range.end);
    for (const { name, value } of covering(marks, start, end)) {
      if (kept.some((mark) => mark.name === name && `${mark.value}` === `${value}`)) continue;
      doc.mark(id, range, name, value, Number.isSafeInteger(value) ? "int" : undefined);
    }
  }
}

function trimmed(old: string, { start, end, text }: Splice): Splice {
  const removed = [...old.slice(start, end)];
  const added = [...text];
  let same = 0;
  for (; same < removed.length && removed[same] === added[same]; same++) start += removed[same].length;
  while (Math.min(removed.length, added.length) > same && removed.at(-1) === added.at(-1)) {
    added.pop();
    end -= removed.pop()!.length;
  }
  return { start, end, text: added.slice(same).join("") };
}

/**
 * A block belongs to the text after it. So where a deletion fits at several positions, it should begin with one.
 *
 *     old      <heading>A<item>B
 *     wanted   <?>B
 *     deleted  <heading>A, and not A<item>
 */
function alignedWithBlock(old: string, splice: Splice, earliest: number): Splice {
  let { start, end } = splice;
  if (splice.text || !old.slice(start, end).includes(BLOCK)) return splice;
  for (; old[start] !== BLOCK; start--, end--) {
    if (start <= earliest || old[start - 1] !== old[end - 1]) return splice;
  }
  return { start, end, text: "" };
}

/** The text after each block. If all blocks are alike, text can move between them without a loss. */
function distinctParagraphs({ blocks, json }: StoredValue): { start: number; end: number }[] {
  if (new Set(blocks.values().map((block) => canonical(block.json))).size <= 1 && blocks.has(0)) return [];
  return [...blocks.keys()].map((at, i, all) => ({ start: at + 1, end: all[i + 1] ?? `${json}`.length }));
}
