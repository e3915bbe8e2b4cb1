/** Small programs whose results the language defines exactly, with values on both sides of the thresholds inside QuickJS. */
import type { Random } from "../../../tests/fuzz/random.ts";

type Kind = "string" | "number" | "bigint" | "array" | "map" | "any";

/** A joined string becomes a tree above 512 or 8,192 characters, and that tree is rebalanced at a depth of 60. */
const LENGTHS = [0, 1, 511, 512, 513, 1026, 8191, 8192, 8193, 8705, 33_000];
const PIECES = [1, 512, 513, 8193];
const FILLS = ["ab", "0", " ", "é", "€", "😀"];
const ENDS = ["", "7", "b", "9007199254740993"];
/** Sorting changes its method at 7 and 50 items, and tables grow at powers of two. */
const COUNTS = [0, 1, 6, 7, 8, 9, 50, 51, 255, 256, 257];
/** Integers are stored differently from 2^31 on, and large integers from 2^31 and 2^63 on. */
// deno-fmt-ignore
const INTEGERS = [
  "0", "1", "7", "-1", "255", "65536", "2147483647", "2147483648", "-2147483648", "-2147483649", "4294967295", "4294967296",
  "9007199254740991", "9007199254740993", "9223372036854775807", "9223372036854775808", "-9223372036854775808",
];
const FRACTIONS = ["-0", "0.1", "-2.5", "1e21", "1e-7", "5e-324", "NaN", "Infinity"];
const COMPARISONS = ["==", "!=", "===", "<", ">=", "<="];

/** `$kind` stands for an expression of that kind. */
// deno-fmt-ignore
const FORMS: Readonly<Record<Kind, readonly string[]>> = {
  string: [
    "$string + $any", "$any + $string", "`${$any}${$string}`", "$string.concat($any)", "$string.slice($number, $number)",
    "$string.trim()", "$string.toUpperCase()", "$string.padStart(9000, $string)", "$string.replace($string, $string)",
    "$string.replace(/.$/u, () => $string)", "$string.replaceAll('7', $string)", "$string.normalize()", "$string.toWellFormed()",
    "String($string.at($number))", "String($string[$number])", "Object($string).valueOf()", "JSON.stringify([$any], null, $string)",
    "JSON.parse(JSON.stringify($string))", "encodeURIComponent($string)", "Symbol($string).description", "new Error($string).message",
    "Object.keys({ [$string]: 1 })[0]", "$array.slice(0, 9).join($string)", "$number.toString()", "$number.toFixed(2)",
    "$bigint.toString(16)", "typeof $any",
  ],
  number: [
    ...["+", "-", "*", "/", "%", "|", "&", "^", "<<", ">>", ">>>"].map((sign) => `$number ${sign} $number`),
    "-$number", "~$number", "+$string", "parseInt($string)", "parseFloat($string)", "Number($bigint)", "Math.round($number)",
    "Math.max($number, $string)", "Math.imul($number, $number)", "$string.length", "Object($string).length",
    "$string.indexOf($string, $number)", "$string.lastIndexOf($string)", "$string.charCodeAt($number)", "$array.indexOf($any)",
    "$array.lastIndexOf($any)", "$map.size", "new Set($array).size", "Int32Array.of($string, $number).at(-1)",
  ],
  bigint: [
    ...["+", "-", "*", "/", "%", "|", "&", "^"].map((sign) => `$bigint ${sign} $bigint`),
    "-$bigint", "$bigint << 33n", "$bigint >> 31n", "BigInt.asIntN(64, $bigint)", "BigInt($string)", "BigInt($number)",
  ],
  array: [
    "[$any, $any, $any]", "$array.concat($array)", "$array.slice($number)", "$array.toSorted()", "$array.toReversed()",
    "$array.toSpliced($number, $number, $any)", "$array.fill($any, 250)", "Object.assign($array, { 300: $any })",
    "Object.assign($array, { length: 7 })", "$array.map((item, i) => [i % 3, item]).sort((a, b) => a[0] - b[0])",
    "$string.split('7')", "Array.from($string).slice(-3)", "[...$map.keys()]", "Object.keys(Object.fromEntries($map))",
  ],
  map: ["$map.set($any, $any)", "without($map, $any).set($any, 0)", "Map.groupBy($array, (item) => item)"],
  any: [
    "$string", "$string", "$number", "$bigint", "!$any", "Object.is($any, $any)", "$array.includes($any)", "$map.get($any)",
    "$string.endsWith($string)", "$string in { [$string]: 1 }", "new Set([$string]).has($string)",
    "(() => { switch ($string) { case $string: return 1; } })()", "Symbol.for($string) === Symbol.for($string)",
    ...COMPARISONS.flatMap((sign) => [`$string ${sign} $string`, `$any ${sign} $any`, `$bigint ${sign} $string`]),
    "Object($string) == $string", "[$string] == $string",
  ],
};

/** The programs call these. A long text is shown by its length and its hash. */
export const PRELUDE = `
const flat = (fill, length, end) => [fill.repeat(length).slice(0, length), end].join("");
function joined(text, piece, isBackwards) {
  let all = "";
  for (let at = 0, step = piece; at < text.length; at += step, step = Math.max(piece, 513)) {
    all = isBackwards ? text.slice(Math.max(0, text.length - at - step), text.length - at) + all : all + text.slice(at, at + step);
  }
  return all;
}
const range = (length) => Array.from({ length }, (_, i) => i * 7919 % 257);
const without = (map, key) => (map.delete(key), map);
function show(value) {
  if (value instanceof Map || Array.isArray(value)) return show("[" + Array.from(value, show).join() + "]");
  if (typeof value !== "string") return typeof value + " " + (Object.is(value, -0) ? "-0" : value);
  let hash = 0;
  for (let i = 0; i < value.length; i++) hash = Math.imul(hash, 31) + value.charCodeAt(i) | 0;
  return value.length + " " + hash;
}
function result(program) {
  try {
    return show(program());
  } catch (thrown) {
    return thrown.name;
  }
}`;

/** An expression. Its texts are often equal, although they were made in different ways. */
export function randomProgram(random: Random): string {
  const newText = () => `flat("${random.pick(FILLS)}", ${random.pick(LENGTHS)}, "${random.pick(ENDS)}")`;
  const usualText = newText();
  const leaves: Record<Exclude<Kind, "any">, () => string> = {
    string() {
      const text = random.below(4) === 0 ? newText() : usualText;
      return random.below(3) === 0 ? text : `joined(${text}, ${random.pick(PIECES)}, ${random.below(2)})`;
    },
    number: () => random.pick([...INTEGERS, ...FRACTIONS]),
    bigint: () => `${random.pick(INTEGERS)}n`,
    array: () => `[...range(${random.pick(COUNTS)}), ${leaves.string()}]`,
    map: () => `new Map(${leaves.array()}.map((item, i) => [item, i]))`,
  };
  function expression(kind: Kind, depth: number): string {
    if (depth <= 0) {
      return `(${leaves[kind === "any" ? random.pick(["string", "number", "bigint"] as const) : kind]()})`;
    }
    const form = random.pick(FORMS[kind]);
    return `(${form.replace(/\$(\w+)/g, (_, inner) => expression(inner, random.below(depth)))})`;
  }
  return expression(random.pick(["any", "any", "string", "number", "bigint", "array", "map"] as const), 3);
}
