/** Unicode's default order, for Latin, Greek and Cyrillic text: letters decide first, then accents, then case. */
import { missing } from "../missing.ts";
import { type Locales, type Options, polyfill, requireKnown } from "./known.ts";

const PUNCTUATION = "\t\n\v\f\r _-‐–—,;:!¡?¿.'‘’‚\"“”„«»()[]{}§¶@*/\\&#%•";
const LETTERS = `${PUNCTUATION}\`´^¯¨¸°©®+±÷×<=>¬|¦~¤¢$£¥€0123456789abcdefghiıjklmnŋopqrstuvwxyzþ` +
  "αβγδεζηθικλμνξοπρστυφχψωабвгдђеєжзѕиійјклљмнњопрстћуфхцчџшщъыьэюя";
/** Stands for the accent by which a ligature differs from its letters. */
const JOIN = "\uffff";
const ACCENTS =
  "\u0313\u0314\u0301\u0300\u0306\u0302\u030c\u030a\u0308\u030b\u0303\u0307\u0338\u0327\u0328\u0304" +
  `\u0309\u030f\u0311\u031b\u0323\u0324\u0325\u0326\u032d\u032e${JOIN}`;
const STROKED: Readonly<Record<string, string>> = { ø: "o\u0338", ł: "l\u0338", đ: "d\u0338", ħ: "h\u0338" };
/** These sort behind the plain form of their case, and ς also behind Σ. */
const VARIANTS: Readonly<Record<string, string>> = {
  ß: `s${JOIN}s`,
  æ: `a${JOIN}e`,
  œ: `o${JOIN}e`,
  ð: `d${JOIN}`,
  "\xa0": " ",
  "…": "...",
  ς: "σ",
};
/** The languages that do not change this order. */
const LOCALE = /^(?!fr-CA)(und|en|de|fr|it|nl|pt|id)(-[a-z]{2})?$/i;
const OPTION =
  /^((numeric|ignorePunctuation): (true|false)|sensitivity: (base|accent|case|variant)|caseFirst: (upper|lower|false)|usage: sort)$/;
/** The weight of another character is this plus its code. */
const UNKNOWN = 0x400;
const LATER_SCRIPT = /(?=\p{Lo})[\u05d0-\u11ff\u3041-\u9fff]/u;
/** They come between the other signs and the currencies. */
const EMOJI = /[\u2600-\u2757\u{1f300}-\u{1faf8}]/u;
const KEYS_MAX = 20_000;
const KEPT_CHARS_MAX = 200;

/** A character for each weight. */
type Key = readonly [letters: string, accents: string, cases: string, hasUnknown: boolean];

/** A sort asks for each key many times. */
const keys = new Map<string, Key>();
let lastSettings = "";

export function compare(a: string, b: string, locales?: Locales, options?: Options): number {
  const settings = locales === undefined && options === undefined
    ? ""
    : JSON.stringify([`${locales}`, options]);
  if (polyfill()?.Collator) return new Intl.Collator(locales, options).compare(a, b);
  if (settings !== lastSettings || keys.size > KEYS_MAX) {
    requireKnown("Intl.Collator", "localeCompare", locales, LOCALE, options, OPTION);
    keys.clear();
    lastSettings = settings;
  }
  const x = keys.get(a) ?? keyOf(a, options);
  const y = keys.get(b) ?? keyOf(b, options);
  const order = x[3] || y[3] ? orderOfUnknown([...x[0]], [...y[0]]) : 0;
  if (order !== 0) return order;
  for (let level = 0; level < 3; level++) if (x[level] !== y[level]) return x[level] < y[level] ? -1 : 1;
  return 0;
}

/** An unknown character matters only where the texts first differ. 0 if none does. */
function orderOfUnknown(x: readonly string[], y: readonly string[]): number {
  let at = 0;
  while (at < x.length && x[at] === y[at]) at++;
  const [a, b] = [x, y].map((weights) => weights[at]?.codePointAt(0) ?? -1);
  const [low, high] = a < b ? [a, b] : [b, a];
  if (high < UNKNOWN) return 0;
  const char = String.fromCodePoint(high - UNKNOWN);
  if (low < UNKNOWN && LATER_SCRIPT.test(char)) return Math.sign(a - b);
  if (low < UNKNOWN && EMOJI.test(char)) return Math.sign(low < LETTERS.indexOf("¤") ? a - b : b - a);
  return missing(
    `Intl.Collator, which localeCompare needs for ${JSON.stringify(char)}`,
    "compare with < instead",
  );
}

function keyOf(
  text: string,
  { numeric, ignorePunctuation, sensitivity = "variant", caseFirst }: Options = {},
): Key {
  const weight = String.fromCodePoint;
  let [letters, accents, cases, hasUnknown] = ["", "", "", false];
  // й is a letter of its own.
  const decomposed = text.normalize("NFD").replace(/и\u0306/gi, (letter) => letter.normalize());
  for (const piece of numeric ? decomposed.match(/\d{1,254}|[^]/gu) ?? [] : decomposed) {
    const lower = piece.toLowerCase();
    const isLate = (lower !== piece) !== (caseFirst === "upper");
    const isVariant = lower in VARIANTS && sensitivity === "variant";
    const form = weight(isVariant && piece === "ς" ? 3 : 2 * +isLate + +isVariant);
    const number = numeric && piece[0] >= "0" && piece[0] <= "9" ? `${BigInt(piece)}` : "";
    for (const char of number ? "0" : VARIANTS[lower] ?? STROKED[lower] ?? lower) {
      const [letter, accent] = [LETTERS.indexOf(char), ACCENTS.indexOf(char)];
      if (ignorePunctuation && PUNCTUATION.includes(char)) continue;
      accents += weight(accent + 1);
      if (accent >= 0) continue;
      hasUnknown ||= letter < 0;
      letters += weight(letter < 0 ? UNKNOWN + piece.codePointAt(0)! : letter) +
        (number && weight(number.length) + number);
      cases += form;
    }
  }
  const counts = (level: string) => sensitivity === level || sensitivity === "variant";
  const key: Key = [letters, counts("accent") ? accents : "", counts("case") ? cases : "", hasUnknown];
  if (text.length <= KEPT_CHARS_MAX) keys.set(text, key);
  return key;
}
