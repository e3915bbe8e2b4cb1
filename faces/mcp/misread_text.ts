/** The tools show all text that is not UTF-8 as windows-1252. This keeps them from saving that guess where it is wrong. */
import { NineError } from "../../os/mod.ts";
import { type Text, textOf } from "../../lib/text/saved_text.ts";
import { detectLegacy } from "../../translators/engine/guest/legacy_text.ts";

/**
 * EILSEQ if the change converts guessed words to UTF-8, or adds words in windows-1252, and the detector of the built-in
 * translators does not confirm that encoding.
 */
export function refuseMisreadText(path: string, old: Uint8Array | undefined, changed: Uint8Array): void {
  const before = old && textOf(old);
  const guessed = wordsIn(before, "windows-1252");
  if (!old || guessed.size === 0) return;
  const after = textOf(changed);
  const converts = !wordsIn(after, "utf-8").difference(wordsIn(before, "utf-8")).isDisjointFrom(guessed);
  const adds = !wordsIn(after, "windows-1252").isSubsetOf(guessed);
  const doubt = (converts || adds) && doubtAbout(old);
  if (!doubt) return;
  throw new NineError(
    "EILSEQ",
    `${path} was shown as windows-1252, so this change could garble it. ${doubt}. ` +
      "Read it through a translator that takes encoding=, and write that text whole, or use base64",
  );
}

function wordsIn(text: Text | undefined, charset: string): Set<string> {
  const runs = text?.runs.filter((run) => run.charset === charset) ?? [];
  const words = runs.flatMap((run) => run.text.match(/[A-Za-z\P{ASCII}]+/gu) ?? []);
  return new Set(words.filter((word) => /\P{ASCII}/u.test(word)));
}

function doubtAbout(bytes: Uint8Array): string | undefined {
  try {
    const name = detectLegacy(bytes);
    return name === "windows-1252" ? undefined : `It seems to be ${name}`;
  } catch (thrown) {
    if (thrown instanceof NineError && thrown.code === "EILSEQ") return thrown.message;
    throw thrown;
  }
}
