/** Globs of rules: `*` and `?` within a name, `**` for any number of names, `\` before a character that means itself. */
import { type GlobToken, matchesGlob, parseGlob } from "../lib/text/glob.ts";

/** The names of an absolute path or glob. */
export function splitPath(path: string): string[] {
  return path.split("/").filter((name) => name !== "");
}

/** The name that a part of a glob stands for; undefined if it has wildcards. */
export function literalOf(pattern: string): string | undefined {
  const tokens = tokensOf(pattern);
  return tokens.some(isWild) ? undefined : tokens.join("");
}

/** A path that the glob matches and few others do: its wildcards stay in it as characters. */
export function sampleOf(glob: string): string[] {
  return splitPath(glob).map((name) => name.replace(/\\(.)/gsu, "$1"));
}

/** The names of a glob before its first wildcard. */
export function stemOf(glob: string): string[] {
  const names = splitPath(glob).map(literalOf);
  return (names.includes(undefined) ? names.slice(0, names.indexOf(undefined)) : names) as string[];
}

interface Pattern<T> {
  readonly tokens: readonly GlobToken[];
  readonly value: T;
}

/** Patterns for one name. They are indexed by their literal start or end, so that a name is tried against few. */
export class GlobIndex<T> {
  /** By the length of the start, or the negated length of the end; then by that text. */
  readonly #byAffix = new Map<number, Map<string, Pattern<T>[]>>();

  add(pattern: string, value: T): void {
    const tokens = tokensOf(pattern);
    const start = tokens.slice(0, tokens.findIndex(isWild)).join("");
    const end = tokens.slice(tokens.findLastIndex(isWild) + 1).join("");
    const [length, affix] = start.length >= end.length ? [start.length, start] : [-end.length, end];
    const patterns = this.#byAffix.get(length) ?? new Map<string, Pattern<T>[]>();
    this.#byAffix.set(length, patterns.set(affix, [...patterns.get(affix) ?? [], { tokens, value }]));
  }

  /** Appends the values of the patterns that match. */
  match(name: string, into: T[]): void {
    for (const [length, patterns] of this.#byAffix) {
      const tried = patterns.get(length < 0 ? name.slice(length) : name.slice(0, length));
      if (tried === undefined) continue;
      const chars = [...name];
      for (const { tokens, value } of tried) if (matchesGlob(tokens, chars)) into.push(value);
    }
  }
}

/** A `\` at the end is dropped from a literal name, and a pattern with wildcards that ends so matches nothing. */
function tokensOf(pattern: string): GlobToken[] {
  return parseGlob(pattern, { escape: { atEnd: "" } });
}

function isWild(token: GlobToken): boolean {
  return typeof token !== "string";
}
