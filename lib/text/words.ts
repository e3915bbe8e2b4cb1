import { NineError } from "../../os/mod.ts";

/**
 * The words of a command line, rc(1) quoting: words are apart by blanks, `'…'` holds blanks, and `''` inside it is one
 * quote.
 *
 * @example A line of a control file
 * ```ts
 * import assert from "node:assert/strict";
 * import { quoteWord, splitWords } from "lux9";
 *
 * assert.deepEqual(splitWords(`add ${quoteWord("New York")} 12`), ["add", "New York", "12"]);
 * ```
 */
export function splitWords(line: string): string[] {
  const words: string[] = [];
  const pattern = /\s*(?:'((?:[^']|'')*)'|([^\s']+))(?=\s|$)/y;
  const text = line.trimEnd();
  while (pattern.lastIndex < text.length) {
    const at = pattern.lastIndex;
    const match = pattern.exec(text);
    if (!match) {
      throw new NineError(
        "EINVAL",
        `The quotes do not match from ${JSON.stringify(text.slice(at))} on: write '' for a quote`,
      );
    }
    words.push(match[1]?.replaceAll("''", "'") ?? match[2]);
  }
  return words;
}

/** The lines for `splitWords`. A newline in a quoted word, as in a file's name, ends no line. */
export function splitLines(text: string): string[] {
  return text.match(/(?:(?<!\S)'(?:[^']|'')*'(?!\S)|[^\n])+/g) ?? [];
}

/** The word as `splitWords` reads it back. */
export function quoteWord(word: string): string {
  return word !== "" && !/[\s']/.test(word) ? word : `'${word.replaceAll("'", "''")}'`;
}
