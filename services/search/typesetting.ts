/** Takes back the changes that typesetting makes to words. Pure. */

/** The soft hyphen, marks of direction, and signs without width. */
const INVISIBLE = /[\u00ad\u200b-\u200f\u2060\ufeff]/g;
/** The codes that colour a log. Their last letter would join the next word. */
// deno-lint-ignore no-control-regex
const COLOUR_CODE = /\x1b\[[\d;:]{0,64}[mK]/g;
/** Ligatures, the long s, and wide or mathematical letters. NFKC of a whole text would also join ™ and ² to their word. */
const SHAPED = /[ĲĳſǄ-ǌ\ufb00-\ufdc7\ufe70-\ufefc０-９Ａ-Ｚａ-ｚ\uff66-\uff9f\u{1d400}-\u{1d7ff}]+/gu;
const LINE_BREAK = /[-\u2010\u2011](?<=[\p{L}\p{M}].)[ \t]{0,200}[\r\n\f]\s{0,200}(?=\p{L})/gu;
/** Letters of their own in some languages, and ligatures in others. */
const PAIRS: Readonly<Record<string, string>> = { æ: "ae", Æ: "AE", œ: "oe", Œ: "OE" };
const HAS_TWO_READINGS = /[-\u2010\u2011]\s*$|[æœ]/i;

/** The letters that a reader would type. A soft hyphen shows only at the end of a line. */
export function asTyped(text: string): string {
  return text.replace(/\u00ad(?=[ \t]*[\r\n\f])/g, "-").replace(INVISIBLE, "").replace(COLOUR_CODE, " ")
    .replace(SHAPED, (signs) => signs.normalize("NFKC")).normalize("NFC");
}

/** With broken words joined, and æ and œ spelled out. */
export function secondReading(text: string): string {
  return text.replace(LINE_BREAK, "").replace(/[æœ]/gi, (sign) => PAIRS[sign]);
}

/** Only a dictionary could tell "termi-nation" from "well-known", so the lines around such a place come in both readings. */
export function bothReadings(text: string): string {
  const second = secondReading(text);
  if (second === text) return text;
  const lines = text.split(/[\r\n\f]\s*/);
  const isUnsure = lines.map((line) => HAS_TWO_READINGS.test(line));
  return [second, ...lines.filter((_, at) => isUnsure[at - 1] || isUnsure[at] || isUnsure[at + 1])].join(
    "\n",
  );
}
