import { matchesGlob, parseGlob } from "../../lib/text/glob.ts";

const SYNTAX = { escape: { atEnd: "\\" }, sets: true };

/** How many files one recipe may read. */
export const FILES_MAX = 10_000;

/** As a whole name of a path: any number of folders, also none. */
export const ANY_DEPTH = "**";

/** Whether one name of a path stands for more than itself: `*`, `?` and `[a-z]`, as glob(7); `\` takes it back. */
export function isGlob(name: string): boolean {
  return /(?<!\\)(?:\\\\)*[*?[]/.test(name);
}

/** The patterns to try until one matches. Brackets are first taken as characters: `Report [final].csv` is a name. */
export function readings(pattern: string): string[] {
  const escaped = pattern.replace(/\\.|\[/gs, (found) => found === "[" ? "\\[" : found);
  return escaped === pattern ? [pattern] : [escaped, pattern];
}

/** A name with its `\` taken away. */
export function literal(name: string): string {
  return name.replace(/\\(.)/gs, "$1");
}

/** Whether a name matches a pattern, as in glob(7): a name that starts with a dot needs a pattern that does. */
export function fits(pattern: string, name: string): boolean {
  if (name.startsWith(".") && !pattern.startsWith(".")) return false;
  return matchesGlob(parseGlob(pattern, SYNTAX), [...name]);
}

/** A test for names, which accepts each of the pattern's `readings`. Its wildcards also match a leading dot. */
export function matcherOf(pattern: string): (name: string) => boolean {
  // Most patterns are a name, or a star and an ending.
  if (!/[*?[\\]/.test(pattern)) return (name) => name === pattern;
  const [, ending] = /^\*+([^*?[\\]*)$/.exec(pattern) ?? [];
  if (ending !== undefined) return (name) => name.endsWith(ending);
  const parsed = readings(pattern).map((reading) => parseGlob(reading, SYNTAX));
  return (name) => parsed.some((tokens) => matchesGlob(tokens, [...name]));
}

/** The names of a path or glob. */
export function partsOf(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

/** The message for a glob without a match. */
export function noMatchText(glob: string): string {
  const hasBraces = glob.includes("{") && glob.includes(",");
  return `${glob} matches no file${hasBraces ? ". Braces are not expanded: write a list of globs" : ""}`;
}
