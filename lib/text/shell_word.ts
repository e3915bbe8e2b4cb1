import { visible } from "./escape.ts";

/**
 * A word of a command that users will copy into their shell. Characters that would be escaped on their way to the terminal,
 * such as the invisible one in many Persian words, are written as bytes in `$'…'`. The escape would otherwise become part of the name.
 */
export function shellWord(word: string): string {
  // `visible` would double a backslash, unless a pair of quotes follows it. Those change nothing in any shell.
  const quoted = quoteForSh(word).replace(/\\(?!x|'')/g, "\\''");
  if (visible(quoted) === quoted) return quoted;
  const asBytes = (char: string): string => new TextEncoder().encode(char).toHex().replace(/../g, "\\x$&");
  return `$'${
    Array.from(word, (char) => char === "'" || visible(char) !== char ? asBytes(char) : char).join("")
  }'`;
}

/** The word as any `sh` reads it back, for commands that Lux9 runs itself. Older versions of dash lack `$'…'`. */
export function quoteForSh(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
