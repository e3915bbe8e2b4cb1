/** A command line up to the cursor. */
export interface ShellLine {
  /** The finished words, without their quoting. */
  readonly words: readonly string[];
  /** The word at the cursor, likewise. */
  readonly word: string;
  /** The quote that is still open, or nothing. */
  readonly quote: string;
}

/** Splits as a POSIX shell does, but takes an unfinished line and expands nothing. */
export function parseLine(line: string): ShellLine {
  const words: string[] = [];
  let word: string | undefined;
  let quote = "";
  for (let i = 0; i < line.length; i++) {
    const letter = line[i];
    if (quote === "" && " \t\n".includes(letter)) {
      if (word !== undefined) words.push(word);
      word = undefined;
      continue;
    }
    word ??= "";
    const escapes = quote === "" || quote === '"' && '$`"\\'.includes(line.charAt(i + 1));
    if (letter === "\\" && escapes) word += line.charAt(++i);
    else if (letter === quote) quote = "";
    else if (quote === "" && `'"`.includes(letter)) quote = letter;
    else word += letter;
  }
  return { words, word: word ?? "", quote };
}

/** Text for bash to insert behind an open quote, or none. Bash's own quoting of file names lets `$(…)` through. */
export function quoteForBash(text: string, quote: string): string {
  if (quote === "") return text.replace(/[^\w%+,./:=@\u0080-\uffff-]/g, "\\$&");
  const quoted = quote === "'"
    ? text.replaceAll("'", "'\\''")
    : text.replace(/[$`"\\]/g, "\\$&").replaceAll("!", '"\\!"');
  // Readline does not close the quote of a word that ends with one.
  return quoted.endsWith(quote) ? quoted + quote : quoted;
}
