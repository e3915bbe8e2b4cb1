/** A word of a request. */
export interface Word {
  /** As it was typed, without quotes and punctuation. */
  readonly text: string;
  /** In lower case, with typos mended. Empty for a quotation. */
  readonly spelling: string;
  /** The spelling without its ending. */
  readonly stem: string;
  readonly isQuoted: boolean;
}

const TOKEN = /"([^"]+)"|“([^”]+)”|`([^`]+)`|'([^']+)'(?!\w)|(\S+)/g;
const SHORT_FORMS: readonly (readonly [RegExp, string])[] = [
  [/^(can'?t|cannot)$/i, "can not"],
  [/^won'?t$/i, "will not"],
  [/^(do|does|did|is|are|was|were|has|have|should|would|could|must|need)n'?t$/i, "$1 not"],
  [/^(what|who|where|how|that|there)'?s$/i, "$1 is"],
  [/^it's$/i, "it is"],
  [/^i'?m$/i, "i am"],
  [/^i'?ve$/i, "i have"],
  [/^wanna$/i, "want to"],
  [/^gimme$/i, "give me"],
  [/^(wat|wht)$/i, "what"],
  [/^anymore$/i, "any more"],
  [/^(where|what|who|how)'d$/i, "$1 did"],
  [/^(.+)'ll$/i, "$1 will"],
  [/^(.+)'(s|d|re|ve)$/i, "$1"],
];
const OWN_STEMS = new Map([["using", "use"], ["setting", "setting"], ["settings", "setting"]]);

/** Words that say nothing about the command. */
export const FILLERS: ReadonlySet<string> = stemsOf(
  `a an the my our your me i we us you it its is are am be was
  were been do does did to of for on in into at by with from as and or so that this these those there here please pls plz
  kindly can could would will should shall just now right lux9 lux hey hi hello ok okay thanks thank want like need let lets
  some any have has had got about quick quickly really maybe um uh also then one dear possible mind bit way yo something`,
);

export function wordsOf(request: string): Word[] {
  return [...request.normalize("NFC").replaceAll("’", "'").matchAll(TOKEN)].flatMap((match): Word[] => {
    const quoted = match.slice(1, 5).find((text) => text !== undefined);
    if (quoted !== undefined) return [{ text: quoted, spelling: "", stem: "", isQuoted: true }];
    const text = /^\.\.?$/.test(match[5]) ? match[5] : match[5].replace(/^\(+|[.,;:!?)…]+$/g, "");
    const form = SHORT_FORMS.find(([pattern]) => pattern.test(text));
    return (form ? text.replace(...form) : text).split(" ").filter((part) => part !== "")
      .map((text) => ({ text, spelling: text.toLowerCase(), stem: stemOf(text), isQuoted: false }));
  });
}

/** Keeps `-ed`: "delete it" asks for the opposite of "I deleted it". */
export function stemOf(text: string): string {
  const word = text.toLowerCase();
  if (word.length <= 3 || /[^a-z-]/.test(word)) return word;
  const own = OWN_STEMS.get(word);
  if (own !== undefined) return own;
  const single = word.replace(/(?<=..)ies$/, "y").replace(/(?<![sui])s$/, "");
  const bare = single.length > 5 && !single.endsWith("thing")
    ? single.replace(/([bgmnpt])\1ing$/, "$1").replace(/ing$/, "")
    : single;
  return bare.length > 3 ? bare.replace(/e$/, "") : bare;
}

export function stemsOf(text: string): Set<string> {
  return new Set(text.trim().split(/\s+/).map(stemOf));
}

/** How many slips of the finger a word of this length may have, and still be recognized. */
export function slipsMax(word: string): number {
  return word.length >= 9 ? 2 : word.length >= 4 ? 1 : 0;
}

/** The number of letters that were added, dropped, replaced or swapped. Any number above `bound` may be returned as `bound + 1`. */
export function slipsBetween(a: string, b: string, bound: number): number {
  if (Math.abs(a.length - b.length) > bound) return bound + 1;
  let before: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      row[j] = Math.min(last[j] + 1, row[j - 1] + 1, last[j - 1] + Number(a[i - 1] !== b[j - 1]));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) {
        row[j] = Math.min(row[j], before[j - 2] + 1);
      }
    }
    if (Math.min(...row) > bound) return bound + 1;
    before = last;
    last = row;
  }
  return last[b.length];
}

/** Replaces the spelling of an unknown word by the one that it misspells. */
export function mended(word: Word, spellings: Iterable<string>): Word {
  const typed = word.spelling;
  if (!/^[a-z]{3,20}$/.test(typed)) return word;
  let best = { cost: Infinity, spelling: typed };
  for (const spelling of spellings) {
    const isSwap = spelling.length === typed.length && sorted(spelling) === sorted(typed);
    if (spelling[0] !== typed[0] && !isSwap || spelling.length < 3) continue;
    const allowed = isSwap ? Math.max(1, slipsMax(typed)) : slipsMax(typed);
    const slips = slipsBetween(typed, spelling, allowed);
    if (slips > allowed) continue;
    // Replacing a letter of a short word, or adding one, mostly gives another real word.
    if (spelling.length < typed.length && typed.length < 6 && !/(.)\1/.test(typed)) continue;
    if (!isSwap && spelling.length === typed.length && typed.length < 5) continue;
    const cost = slips + (isSwap ? 0 : spelling.length > typed.length ? 0.1 : 0.2);
    if (cost < best.cost) best = { cost, spelling };
  }
  return { ...word, spelling: best.spelling, stem: stemOf(best.spelling) };
}

function sorted(word: string): string {
  return [...word].sort().join("");
}
