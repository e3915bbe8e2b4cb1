import { LEXICON } from "./lexicon.ts";
import { stemOf, type Word } from "./words.ts";

/** A phrase of the lexicon in a request, with the places of its words. */
export interface Phrase {
  readonly concept: string;
  readonly places: readonly number[];
}

const GAP = "..";
const GAP_WORDS_MAX = 5;
/** A word that the lexicon spells with such an ending needs it: `versions` does not match "version". */
const ENDINGS = [/ings?$/, /[^sui]s$/];

/** By their first word. */
const PHRASES = Map.groupBy(
  Object.entries(LEXICON).flatMap(([concept, phrases]) =>
    phrases.split(",").map((phrase) => phrase.trim().split(/\s+/)).map((words) => ({
      concept,
      stems: words.map(stemOf),
      ending: words.length === 1 ? ENDINGS.find((ending) => ending.test(words[0])) : undefined,
    }))
  ),
  ({ stems }) => stems[0],
);

/** The phrases among these words. A name has an empty stem. */
export function phrasesIn(words: readonly Word[]): Phrase[] {
  const stems = words.map(({ stem }) => stem);
  const found = stems.flatMap((stem, at) =>
    (PHRASES.get(stem) ?? []).flatMap((phrase) => {
      if (phrase.ending?.test(words[at].spelling) === false) return [];
      const places = placesOf(phrase.stems, stems, at);
      return places ? [{ concept: phrase.concept, places }] : [];
    })
  );
  // Words that stand together bind more tightly than words with others between them.
  const grip = ({ places }: Phrase) => places.length - (places.at(-1)! - places[0] + 1 - places.length) / 4;
  return found.filter((one) =>
    !found.some((other) =>
      other.places.length > 1 && grip(other) > grip(one) &&
      other.places.some((place) => one.places.includes(place))
    )
  );
}

function placesOf(phrase: readonly string[], stems: readonly string[], start: number): number[] | undefined {
  const places = [start];
  for (let i = 1; i < phrase.length; i++) {
    if (phrase[i] === GAP) continue;
    const next = places.at(-1)! + 1;
    const place = stems.indexOf(phrase[i], next);
    if (place < 0 || place > next + (phrase[i - 1] === GAP ? GAP_WORDS_MAX : 0)) return undefined;
    places.push(place);
  }
  return places;
}
