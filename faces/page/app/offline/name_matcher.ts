/** Matches names as the node's search does: by a part, or by a pattern with `*` and `?`. A browser cannot import the node's code. */
export function nameMatcher(text: string): (name: string) => boolean {
  const wanted = folded(text);
  const pattern = /[*?]/.test(wanted) && wanted.trim().replace(/^\*\*\//, "");
  return (name) => folded(name).includes(wanted) || pattern !== false && fits(pattern, [...folded(name)]);
}

/** Tracks the positions that the pattern can have reached. A regular expression could take exponential time. */
function fits(pattern: string, name: readonly string[]): boolean {
  const positions = [...name.keys(), name.length];
  let reached = [0];
  for (const char of pattern) {
    reached = char === "*"
      ? positions.filter((at) => at >= reached[0])
      : reached.filter((at) => char === "?" || char === name[at]).map((at) => at + 1);
  }
  return reached.includes(name.length);
}

const folded = (text: string): string => text.normalize("NFC").toLowerCase();
