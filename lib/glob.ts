/**
 * The one glob matcher. Merge rules, policies and recipes differ in syntax. All nodes of a mesh must judge them alike, so the
 * meaning of a pattern must never change.
 */

/** Matches any number of items. */
export const STAR: unique symbol = Symbol("*");

/** Any other token matches one item: a character of a name, or a name of a path. */
export type GlobToken = typeof STAR | string | ((item: string) => boolean);

/** `*` and `?` are always wildcards. */
export interface GlobSyntax {
  /** `\` makes the next character literal. At the end of the pattern it becomes the token `atEnd`. */
  readonly escape?: { readonly atEnd: string };
  /** `[a-z]`, `[!a-z]` and `[^a-z]`, as in glob(7). */
  readonly sets?: boolean;
}

/** The tokens of a pattern for one name. */
export function parseGlob(pattern: string, { escape, sets }: GlobSyntax = {}): GlobToken[] {
  const tokens: GlobToken[] = [];
  const chars = [...pattern];
  for (let i = 0; i < chars.length; i++) {
    const char = chars[i];
    const setEnd = sets && char === "[" ? chars.indexOf("]", i + (negates(chars[i + 1]) ? 3 : 2)) : -1;
    if (setEnd >= 0) {
      tokens.push(setOf(chars.slice(i + 1, setEnd)));
      i = setEnd;
    } else if (escape && char === "\\") tokens.push(chars[++i] ?? escape.atEnd);
    else tokens.push(char === "*" ? STAR : char === "?" ? anyOne : char);
  }
  return tokens;
}

/**
 * Backtracks to the last star only, so it takes at most the product of both lengths. A regular expression could take
 * exponential time.
 */
export function matchesGlob(tokens: readonly GlobToken[], items: readonly string[]): boolean {
  let [next, star, starAt] = [0, -1, 0];
  for (let at = 0; at < items.length;) {
    const token = tokens[next];
    if (token === STAR) {
      star = next++;
      starAt = at;
    } else if (typeof token === "function" ? token(items[at]) : token === items[at]) {
      next++;
      at++;
    } else if (star >= 0) {
      next = star + 1;
      at = ++starAt;
    } else return false;
  }
  while (tokens[next] === STAR) next++;
  return next === tokens.length;
}

const anyOne = () => true;
const negates = (char: string) => char === "!" || char === "^";

/** `chars` stand between the brackets. */
function setOf(chars: readonly string[]): (char: string) => boolean {
  const isNegated = negates(chars[0]);
  const ranges: [string, string][] = [];
  for (let i = isNegated ? 1 : 0; i < chars.length; i++) {
    const low = chars[i];
    if (chars[i + 1] === "-" && i + 2 < chars.length) i += 2;
    ranges.push([low, chars[i]]);
  }
  return (char) => ranges.some(([low, high]) => low <= char && char <= high) !== isNegated;
}
