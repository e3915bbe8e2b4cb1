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
  /** `[a-z]`, `[!a-z]` and `[^a-z]`, as in glob(7). Those of `git` may also have `\` and classes such as `[:digit:]`. */
  readonly sets?: boolean | "git";
}

/** The tokens of a pattern for one name. */
export function parseGlob(pattern: string, { escape, sets }: GlobSyntax = {}): GlobToken[] {
  const tokens: GlobToken[] = [];
  const chars = [...pattern];
  const lastEnd = sets ? chars.lastIndexOf("]") : -1;
  for (let i = 0; i < chars.length; i++) {
    const char = chars[i];
    if (sets === "git" && char === "[") {
      const set = gitSetAt(chars, i);
      if (set === undefined) return [() => false];
      tokens.push(set.token);
      i = set.end;
      continue;
    }
    const setEnd = i < lastEnd && char === "[" ? chars.indexOf("]", i + (negates(chars[i + 1]) ? 3 : 2)) : -1;
    if (setEnd >= 0) {
      tokens.push(setOf(chars.slice(i + 1, setEnd)));
      i = setEnd;
    } else if (escape && char === "\\") tokens.push(chars[++i] ?? escape.atEnd);
    else tokens.push(char === "*" ? STAR : char === "?" ? anyOne : char);
  }
  return tokens;
}

/** A pattern that matches only this name or path, in a syntax with `escape`. Ignore files drop a last blank unless it is escaped. */
export function escapeGlob(path: string): string {
  return path.replace(/[\\*?[\]]| $/g, "\\$&");
}

/**
 * Backtracks to the last star only, so it takes at most the product of both lengths. A regular expression could take
 * exponential time.
 */
export function matchesGlob(tokens: readonly GlobToken[], items: readonly string[]): boolean {
  let next = 0;
  let star = -1;
  let starAt = 0;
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

/** Each pair of characters is a range. */
const CLASSES: Readonly<Record<string, string>> = {
  alnum: "azAZ09",
  alpha: "azAZ",
  blank: "  \t\t",
  cntrl: "\0\x1f\x7f\x7f",
  digit: "09",
  graph: "!~",
  lower: "az",
  print: " ~",
  punct: "!/:@[`{~",
  space: "  \t\n\r\r",
  upper: "AZ",
  xdigit: "09afAF",
};

/** Undefined for a set without an end or with an unknown class: in git, such a pattern matches nothing. */
function gitSetAt(chars: readonly string[], start: number): { token: GlobToken; end: number } | undefined {
  const isNegated = negates(chars[start + 1]);
  const first = start + (isNegated ? 2 : 1);
  const ranges: [string, string][] = [];
  let bracket = -1;
  for (let i = first; i < chars.length; i++) {
    if (chars[i] === "]" && i > first) {
      return {
        token: (char) => ranges.some(([low, high]) => low <= char && char <= high) !== isNegated,
        end: i,
      };
    }
    if (bracket < i) bracket = chars.indexOf("]", i);
    if (bracket < 0) return undefined;
    if (chars[i] === "[" && chars[i + 1] === ":" && bracket > i + 2 && chars[bracket - 1] === ":") {
      const name = chars.slice(i + 2, bracket - 1).join("");
      if (!Object.hasOwn(CLASSES, name)) return undefined;
      for (const [low, high] of CLASSES[name].match(/../gs)!) ranges.push([low, high]);
      i = bracket;
      continue;
    }
    const low = chars[i] === "\\" ? chars[++i] : chars[i];
    ranges.push([low, low]);
    if (chars[i + 1] !== "-" || chars[i + 2] === "]") continue;
    i += chars[i + 2] === "\\" ? 3 : 2;
    ranges.push([low, chars[i]]);
  }
}
