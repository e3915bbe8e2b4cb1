const OPENS = "([{";
const CLOSES = ")]}";

/**
 * Splits at a separator that stands outside of brackets and quotes, so that `jq:{a: .x, b: .y},sort` has two parts. A
 * bracket or quote that is never closed is an ordinary character.
 */
export function split(text: string, separator: string): string[] {
  const parts: string[] = [];
  let start = 0;
  let ends: Uint32Array | undefined;
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === separator) {
      parts.push(text.slice(start, at));
      start = at + 1;
    } else if (char === '"' || (char === "'" && !isApostrophe(text, at)) || OPENS.includes(char)) {
      at = (ends ??= endsOf(text))[at] || at;
    }
  }
  parts.push(text.slice(start));
  return parts;
}

/** As in `grep:can't,grep:won't`, which has two stages. */
function isApostrophe(text: string, at: number): boolean {
  return at > 0 && /[\p{L}\p{N}]/u.test(text[at - 1]);
}

/**
 * For each bracket and quote the index that closes it, or 0. It goes backwards, as a search from each unclosed one would take
 * quadratic time. Within brackets, only double quotes count.
 */
function endsOf(text: string): Uint32Array {
  // From each index on: the first unescaped quote of either kind, and the first bracket that closes an earlier one.
  const [ends, double, single, closer] = [0, 1, 2, 3].map(() => new Uint32Array(text.length + 2));
  for (let at = text.length - 1; at >= 0; at--) {
    const char = text[at];
    const next = at + (char === "\\" ? 2 : 1);
    double[at] = char === '"' ? at : double[next];
    single[at] = char === "'" ? at : single[next];
    closer[at] = CLOSES.includes(char) ? at : closer[at + 1];
    if (char === "'") ends[at] = single[next];
    else if (char === '"') {
      ends[at] = double[next];
      closer[at] = closer[(ends[at] || at) + 1];
    } else if (OPENS.includes(char)) {
      if (text[closer[next]] === CLOSES[OPENS.indexOf(char)]) ends[at] = closer[next];
      closer[at] = ends[at] && closer[ends[at] + 1];
    }
  }
  return ends;
}
