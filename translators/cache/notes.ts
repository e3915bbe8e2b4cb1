/** As JSON, in which they must fit the trailer. */
const NOTES_BYTES_MAX = 3400;
/** JSON may need six bytes for each, so one line always fits. */
const LINE_CHARS_MAX = 560;
const LEFT_OUT = "More notes were left out: read fewer inputs at once to see them";

/** As much of a module's standard error as is kept with its result. */
export function notesOf(stderr: Uint8Array): string {
  if (stderr.length === 0) return "";
  return fitNotes(new TextDecoder().decode(stderr).trimEnd().split("\n")).join("\n");
}

/** The lines that fit, in their order. Repeats give way, so that a note on every input cannot hide a warning about one. */
export function fitNotes(notes: readonly string[]): string[] {
  if (notes.length === 0) return [];
  const counts = new Map<string, number>();
  const lines = notes.map((note) => {
    const text = note.length > LINE_CHARS_MAX ? `${note.slice(0, LINE_CHARS_MAX).toWellFormed()}…` : note;
    const kind = text.replace(/"[^"]*"|[^\p{L}"]+/gu, "");
    const repeats = counts.get(kind) ?? 0;
    counts.set(kind, repeats + 1);
    return { text, repeats, isKept: false };
  });
  const encoder = new TextEncoder();
  let bytes = 0;
  for (const line of lines.toSorted((a, b) => a.repeats - b.repeats)) {
    bytes += encoder.encode(JSON.stringify(line.text)).length;
    if (bytes > NOTES_BYTES_MAX) break;
    line.isKept = true;
  }
  const kept = lines.filter(({ isKept }) => isKept).map(({ text }) => text);
  return kept.length < lines.length ? [...kept.filter((text) => !text.endsWith(LEFT_OUT)), LEFT_OUT] : kept;
}
