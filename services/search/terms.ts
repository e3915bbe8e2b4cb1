/** The words of a query, and how they are found in a text. Pure. */
import { NineError } from "../../os/mod.ts";
import { asTyped, secondReading } from "./typesetting.ts";

/** A word or a phrase. `plan.md` is the phrase of two words. */
export interface Term {
  /** As it was typed, without quotes and `*`. */
  readonly text: string;
  readonly isPrefix: boolean;
}

export interface Excerpt {
  readonly excerpt: string;
  readonly marks: [number, number][];
}

const TERMS_MAX = 16;
const EXCERPT_LENGTH = 160;
const LEAD_LENGTH = 40;
/** Matches of one term that are compared for the best excerpt. */
const PLACES_MAX = 50;
/** Scripts without spaces between words. Each of their characters is indexed as a word, and a query is a phrase of them. */
const UNSPACED =
  /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff\u3400-\u9fff\uac00-\ud7a3\uf900-\ufaff]/g;
/** The categories of the tokenizer in `search_index.ts`. */
const WORD = /[\p{L}\p{N}\p{M}\p{Co}]+/gu;
const WORD_SIGN = /[\p{L}\p{N}\p{M}\p{Co}]/u;
/** Unicode does not decompose these letters, so the tokenizer would keep their strokes. */
const STROKED = "łŁøØđĐħĦŧŦı";
const UNSTROKED = "lLoOdDhHtTi";
const STROKED_SIGN = new RegExp(`[${STROKED}]`, "g");

/** EINVAL for a query without a word, or with too many. */
export function parseTerms(words: string): Term[] {
  const terms = [...asTyped(words.toWellFormed()).matchAll(/"([^"]*)"?(\*?)|[^\s"]+/g)]
    .map(([all, phrase]) => ({
      text: (phrase ?? all.replace(/(?<!\*)\*+$/, "")).replace(/\p{Cc}/gu, " "),
      isPrefix: all.endsWith("*"),
    }))
    .filter(({ text }) => WORD_SIGN.test(text));
  if (terms.length === 0) throw new NineError("EINVAL", "Give a word with a letter or a digit");
  if (terms.length > TERMS_MAX) {
    throw new NineError("EINVAL", `The search has ${terms.length} words; the limit is ${TERMS_MAX}`);
  }
  return terms;
}

/** A text as the tokenizer gets it. */
export function forTokenizer(text: string): string {
  return spaced(withoutStrokes(withoutSharpS(text)));
}

function withoutStrokes(text: string): string {
  return text.replace(STROKED_SIGN, (sign) => UNSTROKED[STROKED.indexOf(sign)]);
}

/** In capitals, ß is written SS. */
function withoutSharpS(text: string): string {
  return text.replace(/[ßẞ]/g, "ss");
}

function spaced(text: string): string {
  return text.replace(UNSPACED, " $& ");
}

/** A name, and its parts once more: `TaxReturn2024` has the words tax, return and 2024. */
export function nameWords(name: string): string {
  const parted = name.replace(/(?<=\p{Ll})(?=\p{Lu})|(?<=\p{L})(?=\d)|(?<=\d)(?=\p{L})/gu, " ");
  return forTokenizer(parted === name ? name : `${name} ${parted}`);
}

/** In lower case and without Latin accents, as the tokenizer has it. Each character keeps its place. */
export function folded(text: string): string {
  return withoutStrokes(text).replace(/[\u00c0-\u024f\u1e00-\u1eff]/g, (sign) => sign.normalize("NFD")[0])
    .toLowerCase();
}

/** One line from the place in the text that has most of the terms. */
export function excerptOf(text: string, terms: readonly Term[]): Excerpt {
  const [first, second] = [...new Set([text, secondReading(text)])].map((one) => excerptIn(one, terms));
  const best = second?.marks.length > first.marks.length ? second : first;
  if (best.marks.length > 0) return best;
  return excerptIn(withoutSharpS(text), terms.map((term) => ({ ...term, text: withoutSharpS(term.text) })));
}

function excerptIn(text: string, terms: readonly Term[]): Excerpt {
  const plain = folded(text);
  const places = terms.map((term) => placesOf(plain, term));
  const termsAt = (start: number) =>
    places.filter((list) => list.some(([at]) => at >= start && at < start + EXCERPT_LENGTH - LEAD_LENGTH))
      .length;
  const starts = places.flat().map(([at]) => ({ at, count: termsAt(at) }));
  const best = starts.sort((a, b) => b.count - a.count || a.at - b.at).at(0)?.at;
  if (best === undefined) return { excerpt: "", marks: [] };
  const from = Math.max(0, best - LEAD_LENGTH);
  const lead = text.slice(from, best).replace(/^[^]*[\n\f]/, "");
  const rest = text.slice(best, from + EXCERPT_LENGTH);
  const excerpt = (
    (lead.length === LEAD_LENGTH && from > 0 ? `…${lead.replace(/^\S*\s/, "")}` : lead) +
    (from + EXCERPT_LENGTH < text.length ? `${rest.replace(/\s\S{0,20}$/, "")}…` : rest)
  ).replace(/[\s\p{Cc}]+/gu, " ").trim().toWellFormed();
  const found = terms.flatMap((term) => placesOf(folded(excerpt), term)).sort((a, b) => a[0] - b[0]);
  const marks: [number, number][] = [];
  for (const [start, end] of found) {
    const last = marks.at(-1);
    if (last && start <= last[1]) last[1] = Math.max(last[1], end);
    else marks.push([start, end]);
  }
  return { excerpt, marks };
}

/** A regular expression for each query would take longer to compile than the search takes. */
function placesOf(plain: string, { text, isPrefix }: Term): [number, number][] {
  const words = folded(spaced(text)).match(WORD)!;
  const isSign = (at: number) => WORD_SIGN.test(plain[at] ?? "");
  const isInWord = (at: number) =>
    isSign(at - 1) && isSign(at) && plain.slice(at - 1, at + 1).search(UNSPACED) === -1;
  const places: [number, number][] = [];
  for (let start = -1; places.length < PLACES_MAX && (start = plain.indexOf(words[0], start + 1)) !== -1;) {
    let end = start;
    const isMatch = words.every((word) => {
      if (isInWord(end)) return false;
      while (end < plain.length && end !== start && !isSign(end)) end++;
      end += word.length;
      return plain.startsWith(word, end - word.length);
    });
    while (isMatch && isPrefix && isInWord(end)) end++;
    if (isMatch && !isInWord(end)) places.push([start, end]);
  }
  return places;
}
