import { matchesGlob, parseGlob } from "../../../lib/text/glob.ts";

/** Matches names that contain `text`, or that fit it as a pattern with `*` and `?`. Case and Unicode form are ignored. */
export function nameMatcher(text: string): (name: string) => boolean {
  const wanted = folded(text);
  // A search covers all folders below its top, which agents often ask for in the pattern.
  const pattern = /[*?]/.test(wanted) && parseGlob(wanted.trim().replace(/^\*\*\//, ""));
  return (name) => folded(name).includes(wanted) || pattern && matchesGlob(pattern, [...folded(name)]);
}

function folded(text: string): string {
  return text.normalize("NFC").toLowerCase();
}
