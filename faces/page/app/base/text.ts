export interface Decoded {
  /** With LF line ends. */
  readonly text: string;
  /** Set where the encoding is a guess. */
  readonly note?: string;
  /** Puts the file's byte order mark and line ends back. Absent where saving would change untouched bytes. */
  readonly encode?: (text: string) => string;
}

/** Reads a text as people save it. Undefined for other bytes. */
export function decode(bytes: Uint8Array, isCut = false): Decoded | undefined {
  const wide = utf16Of(bytes);
  const as = (encoding: string, fatal = false) =>
    new TextDecoder(encoding, { fatal, ignoreBOM: true }).decode(bytes, { stream: isCut });
  let raw: string;
  let note: string | undefined;
  try {
    raw = as(wide ?? "utf-8", true);
  } catch {
    raw = as("windows-1252");
    note = "This is not UTF-8 and is shown as windows-1252.";
  }
  // deno-lint-ignore no-control-regex
  const controls = raw.match(/[\0-\x06]/g)?.length ?? 0;
  // Exports leave a stray NUL in good text.
  if (controls > (note ? 0 : raw.length / 50)) return undefined;
  const mark = raw.startsWith("\ufeff") ? "\ufeff" : "";
  const end = /\r\n?|\n/.exec(raw)?.[0] ?? "\n";
  const text = raw.slice(mark.length).replace(/\r\n?/g, "\n");
  const encode = (edited: string) => mark + edited.replaceAll("\n", end);
  return { text, note, encode: !wide && !note && !isCut && encode(text) === raw ? encode : undefined };
}

/** Whether a version's text may go into a merge. Saving a guess at its encoding could garble it. */
export function canMerge(decoded: Decoded | undefined): boolean {
  return decoded !== undefined && decoded.note === undefined;
}

function utf16Of(bytes: Uint8Array): string | undefined {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return "utf-16le";
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return "utf-16be";
  const start = bytes.subarray(0, 512);
  const isMostlyZero = (parity: number) =>
    start.filter((byte, i) => byte === 0 && i % 2 === parity).length > start.length * 0.4;
  return isMostlyZero(1) ? "utf-16le" : isMostlyZero(0) ? "utf-16be" : undefined;
}
