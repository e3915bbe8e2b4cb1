/** Text as people save it, read by the rules of the built-in translators, and written back in the same form. Pure. */
import { Buffer, isAscii, isUtf8 } from "node:buffer";
import { NineError } from "../../os/mod.ts";
import { concatenate } from "../concatenate.ts";

export type Charset = "utf-8" | "windows-1252" | "utf-16le" | "utf-16be" | "utf-32le" | "utf-32be";

/** The encoding of a file, detected from its beginning. In `utf-8`, a line that is not UTF-8 is windows-1252. */
export interface Form {
  readonly charset: Exclude<Charset, "windows-1252">;
  /** The byte order mark; empty if there is none. */
  readonly mark: Uint8Array;
}

export interface Text {
  /** Without the byte order mark, and with the file's own line ends. */
  readonly text: string;
  /** The one for new text. It is windows-1252 where nothing but such lines goes beyond ASCII. */
  readonly charset: Charset;
  /** Together they are `text`. */
  readonly runs: readonly { readonly text: string; readonly charset: Charset }[];
}

/** How much of a file `formOf` needs. */
export const HEAD_BYTES = 4096;
const MARKS: readonly (readonly [Form["charset"], ...number[]])[] = [
  ["utf-8", 0xef, 0xbb, 0xbf],
  ["utf-32le", 0xff, 0xfe, 0, 0],
  ["utf-32be", 0, 0, 0xfe, 0xff],
  ["utf-16le", 0xff, 0xfe],
  ["utf-16be", 0xfe, 0xff],
];
const LF = 0x0a;
const CR = 0x0d;
const windows1252 = new TextDecoder("windows-1252");
const BYTE_OF_1252 = new Map(
  Array.from({ length: 256 }, (_, i) => [windows1252.decode(Uint8Array.of(i)), i]),
);

export function formOf(bytes: Uint8Array): Form {
  const [charset, ...mark] = MARKS.find(([, ...mark]) => mark.every((byte, i) => bytes[i] === byte)) ??
    [unmarkedUtf16(bytes.subarray(0, HEAD_BYTES)) ?? "utf-8"];
  return { charset, mark: Uint8Array.from(mark) };
}

/** It has zero bytes, no control characters, and mostly letters of the alphabets up to Arabic. */
function unmarkedUtf16(head: Uint8Array): Form["charset"] | undefined {
  if (head.length < 4 || head.length % 2 !== 0 || !head.includes(0)) return undefined;
  return (["utf-16le", "utf-16be"] as const).find((charset) => {
    const units = unitsOf(head, charset);
    return !units.some(isControl) && units.filter((unit) => unit < 0x700).length * 2 > units.length;
  });
}

/** Bell, backspace, white space, Ctrl-Z, escape and the separators do occur in text. */
function isControl(code: number): boolean {
  return code <= 6 || code >= 0x0e && code <= 0x19;
}

function unitBytes(charset: Charset): number {
  return charset.startsWith("utf-32") ? 4 : charset.startsWith("utf-16") ? 2 : 1;
}

function unitsOf(bytes: Uint8Array, charset: Charset): number[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const size = unitBytes(charset);
  const isLittle = charset.endsWith("le");
  return Array.from(
    { length: Math.floor(bytes.length / size) },
    (_, i) => size === 4 ? view.getUint32(i * 4, isLittle) : view.getUint16(i * 2, isLittle),
  );
}

/** The start of the character that the index `at` falls in, or `at`. `bytes` begins at a whole code unit. */
export function characterStart(bytes: Uint8Array, at: number, charset: Form["charset"]): number {
  const size = unitBytes(charset);
  const start = at - at % size;
  if (size === 2 && start >= 2 && unitsOf(bytes.subarray(start - 2, start), charset)[0] >> 10 === 0x36) {
    return start - 2;
  }
  for (let lead = at - 1; size === 1 && lead >= Math.max(0, at - 3); lead--) {
    const length = Math.clz32(~(bytes[lead] << 24));
    if (length > at - lead && isUtf8(bytes.subarray(lead, lead + length))) return lead;
  }
  return start;
}

/** A whole file; undefined if it is no text. With `showsMark` the byte order mark counts as its first character. */
export function textOf(bytes: Uint8Array, showsMark = false): Text & Pick<Form, "mark"> | undefined {
  const form = formOf(bytes);
  const mark = showsMark ? new Uint8Array() : form.mark;
  const text = decode(bytes.subarray(mark.length), form.charset);
  return text && { ...text, mark };
}

/** Whole characters behind the mark; undefined if they are no text. */
export function decode(bytes: Uint8Array, charset: Form["charset"]): Text | undefined {
  if (charset === "utf-8" && !isUtf8(bytes)) return decodeLines(bytes);
  try {
    if (bytes.length % unitBytes(charset) !== 0) return undefined;
    const text = unitBytes(charset) === 4
      ? unitsOf(bytes, charset).map((code) => String.fromCodePoint(code)).join("")
      : new TextDecoder(charset, { fatal: true, ignoreBOM: true }).decode(bytes);
    // Exports leave a stray NUL in good text.
    const isText = !text.includes("\0") ||
      (text.length - text.replaceAll("\0", "").length) * 50 <= text.length;
    return isText && text.isWellFormed() ? { text, charset, runs: [{ text, charset }] } : undefined;
  } catch {
    return undefined;
  }
}

function decodeLines(bytes: Uint8Array): Text | undefined {
  if (bytes.some(isControl) || windows1252.decode(bytes.subarray(0, 5)) === "%PDF-") return undefined;
  const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });
  const runs: { text: string; charset: Charset }[] = [];
  let hasUtf8 = false;
  for (let end = 0; end < bytes.length;) {
    const start = end;
    while (end < bytes.length && bytes[end] !== LF && bytes[end] !== CR) end++;
    while (bytes[end] === LF || bytes[end] === CR) end++;
    const line = bytes.subarray(start, end);
    const charset = isAscii(line)
      ? runs.at(-1)?.charset ?? "windows-1252"
      : isUtf8(line)
      ? "utf-8"
      : "windows-1252";
    hasUtf8 ||= charset === "utf-8";
    if (runs.at(-1)?.charset !== charset) runs.push({ text: "", charset });
    runs.at(-1)!.text += (charset === "utf-8" ? utf8 : windows1252).decode(line);
  }
  return { text: runs.map(({ text }) => text).join(""), charset: hasUtf8 ? "utf-8" : "windows-1252", runs };
}

export function canEncode(text: string, charset: Charset): boolean {
  return charset !== "windows-1252" || Iterator.from(text).every((char) => BYTE_OF_1252.has(char));
}

/** EILSEQ for a character that windows-1252 lacks. */
export function encode(text: string, charset: Charset): Uint8Array {
  if (charset === "utf-8") return new TextEncoder().encode(text);
  if (charset === "windows-1252") {
    return Uint8Array.from(text, (char) => BYTE_OF_1252.get(char) ?? lacks(char));
  }
  const whole = text.toWellFormed();
  const isWide = unitBytes(charset) === 4;
  const little = isWide
    ? Buffer.from(Uint32Array.from(whole, (char) => char.codePointAt(0)!).buffer)
    : Buffer.from(whole, "utf16le");
  return charset.endsWith("le") ? little : isWide ? little.swap32() : little.swap16();
}

function lacks(char: string): never {
  throw new NineError(
    "EILSEQ",
    `The file is in windows-1252, which has no ${char}: leave it out, or write the whole file with encoding "utf-8"`,
  );
}

/** A lone CR ends lines only where there is no LF. */
export function linesOf(text: string): string[] {
  return text.split(text.includes("\n") ? /\r*\n/ : "\r");
}

/** Where a passage occurs, whichever line ends the two have: at most two places, each as start and end. */
export function placesOf(text: string, passage: string): [number, number][] {
  const lineEnd = text.includes("\n") ? "(?<!\\r)\\r*\\n" : "\\r";
  const exact = passage.replace(/\r*\n/g, "\n").split("\n");
  const places: [number, number][] = [];
  // A pattern of a long passage would be too large for V8, so it is matched line by line.
  const ending = new RegExp(lineEnd, "y");
  for (
    let start = text.indexOf(exact[0]);
    start >= 0 && start < text.length;
    start = text.indexOf(exact[0], start + 1)
  ) {
    let end = start + exact[0].length;
    const fits = exact.every((line, i) => {
      if (i === 0) return true;
      ending.lastIndex = end;
      if (!ending.test(text) || !text.startsWith(line, ending.lastIndex)) return false;
      end = ending.lastIndex + line.length;
      return true;
    });
    if (fits && places.push([start, end]) === 2) break;
  }
  return places;
}

/** The file's bytes with a passage replaced. New lines end as the line of the passage does, and all other bytes stay. */
export function replaced(
  { text, runs, mark }: Text & Pick<Form, "mark">,
  [start, end]: [number, number],
  replacement: string,
): Uint8Array {
  const lineEnd = text.includes("\n")
    ? /\r?\n/.exec(text.slice(Math.max(0, Math.min(start, text.lastIndexOf("\n") - 1))))?.[0] ?? "\n"
    : text.includes("\r")
    ? "\r"
    : "\n";
  const added = lineEnd === "\n" ? replacement : replacement.replace(/\r?\n/g, lineEnd);
  const parts = [mark];
  let at = 0;
  for (const run of runs) {
    const from = start - at;
    const to = end - at;
    parts.push(encode(run.text.slice(0, Math.max(0, from)), run.charset));
    if (from >= 0 && from < run.text.length) parts.push(encode(added, run.charset));
    parts.push(encode(run.text.slice(Math.max(0, to)), run.charset));
    at += run.text.length;
  }
  return concatenate(parts);
}
