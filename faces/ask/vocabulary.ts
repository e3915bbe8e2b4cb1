import { INTENTS } from "./intents/catalogue.ts";
import { LEXICON } from "./language/lexicon.ts";
import { TIME_WORDS } from "./language/times.ts";
import { FILLERS, mended, stemOf, type Word } from "./language/words.ts";

/** Common words that are one slip away from a word of the lexicon, or that the rules for asking back need. */
const OTHERS =
  `never nothing everything anything except unless without avoid whole entire every stuff weather whether lunch
  first later still where which while their about after could would should store story poem joke order email letter write
  short start state sleep dinner call mail book cook song play tell time team real read ready small thank these those please`;

const SPELLINGS: ReadonlySet<string> = new Set(
  [
    ...Object.values(LEXICON),
    ...INTENTS.flatMap(({ examples, cues }) => [examples, cues.replace(/@\w+/g, "")]),
    ...TIME_WORDS,
    OTHERS,
  ]
    .flatMap((text) => text.match(/\b[a-z][a-z0-9-]*/g) ?? []),
);
const STEMS: ReadonlySet<string> = new Set([...FILLERS, ...[...SPELLINGS].map(stemOf)]);

/** Whether a word has a meaning here, and so is no name unless the sentence says so. */
export function isKnown(stem: string): boolean {
  return STEMS.has(stem);
}

export function withoutTypos(words: readonly Word[]): Word[] {
  return words.map((word) => isKnown(word.stem) ? word : mended(word, SPELLINGS));
}
