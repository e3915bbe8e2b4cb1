/** Matches requests against the help and the manual, by the index that `./lux9 task generate manual-index` writes. */
import { phrasesIn } from "./language/concepts.ts";
import { FILLERS, stemOf, wordsOf } from "./language/words.ts";
import stored from "./manual_index.json" with { type: "json" };
import type { Reading } from "./reading.ts";
import { isKnown } from "./vocabulary.ts";

/** For each command, page and section of the guide, its terms as `term:weight`, with spaces between. */
export type ManualIndex = Record<"commands" | "pages" | "sections", Record<string, string>>;

const INDEX: ManualIndex = stored;
/** Brings weights to the scale of cues, where a keyword counts about 1. */
const SCALE = 0.05;
const PAGE_WEIGHT_MIN = 12;
/** A request that did not ask for the manual needs a closer match. */
const UNASKED_WEIGHT_MIN = 20;
const HOW_TO =
  /\b(how (to|(do|can|could|would|should) (i|we|you|one)|do(es)?(?= .* work))|is (there a way|it possible) to|where can i read|(documentation|manual|guide|tutorial) (on|for|about))\b/i;

/** The stems of a text, and in capitals their concepts, by which synonyms meet. */
export function termsOf(text: string): string[] {
  const words = wordsOf(text.match(/[a-z0-9]*[a-z][a-z0-9]*/gi)?.join(" ") ?? "");
  return [
    ...new Set([
      ...words.filter(({ stem }) => stem.length > 1 && !FILLERS.has(stem)).map(({ stem }) =>
        stemOf(stem.replace(/(?<=...)ed$/, "e"))
      ),
      ...phrasesIn(words).map(({ concept }) => concept.toUpperCase()),
    ]),
  ];
}

function termsIn({ plain }: Reading): { terms: string[]; stems: string[] } {
  const terms = termsOf(plain.flatMap(({ stem, text }) => stem === "" ? [] : text).join(" "));
  return { terms, stems: terms.filter((term) => term === term.toLowerCase()) };
}

/** Whether a word of the request is in the texts of no command, as "pizza" is. */
export function hasForeignWord(reading: Reading): boolean {
  const entries = Object.values(INDEX.commands);
  return termsIn(reading).stems.some((stem) =>
    !isKnown(stem) && entries.every((entry) => weightIn(entry, [stem]) === 0)
  );
}

/** How well the texts about each command fit. A concept counts half, since it repeats a word. */
export function manualScores(reading: Reading): Map<string, number> {
  const { terms, stems } = termsIn(reading);
  return new Map(
    Object.entries(INDEX.commands).map((
      [command, entry],
    ) => [command, SCALE * (weightIn(entry, terms) + weightIn(entry, stems)) / 2]),
  );
}

/** Where the manual answers a how-to question, or a request for which there is no plan. */
export function placeInManual(request: string, hasPlans: boolean): { page?: string; section?: string } {
  const isHowTo = HOW_TO.test(request);
  if (hasPlans && !isHowTo) return {};
  const terms = termsOf(request.replace(HOW_TO, ""));
  const best = Object.entries(isHowTo ? { ...INDEX.sections, ...INDEX.pages } : INDEX.sections)
    .map(([place, entry]) => ({ place, weight: weightIn(entry, terms) }))
    .filter(({ weight }) => weight >= (isHowTo ? PAGE_WEIGHT_MIN : UNASKED_WEIGHT_MIN))
    .sort((a, b) => b.weight - a.weight).at(0);
  if (best === undefined) return {};
  const [page, section] = best.place.split("#");
  return section === undefined ? { page } : { page, section };
}

function weightIn(entry: string, terms: readonly string[]): number {
  return terms.reduce((sum, term) => sum + parseInt(` ${entry}`.split(` ${term}:`)[1] ?? "0"), 0);
}
