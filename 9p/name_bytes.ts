/**
 * Names of a machine's files as text. To Linux a name is bytes, and old archives are full of names that are not UTF-8;
 * 9P carries UTF-8 alone. What is no text is written as in a string of C: `gr\xf6\xdfe.txt`.
 *
 * 1. A name has one text, and that text stands for no other name. Only where it would be longer than 255 bytes is there none.
 * 2. A name that is UTF-8 is its own text, unless another name is written so. Then its own backslashes are written as `\x5c`.
 * 3. No text stands for a name with a slash or a NUL that the text itself does not have.
 */

/** NAME_MAX of Linux: no file has a longer name, here or on the wire. */
const NAME_BYTES_MAX = 255;
const SLASH = 0x2f;

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();
/** An array of each length for `shortAscii`. A string that grows by characters would be a chain of as many pieces. */
const CODES = Array.from({ length: 49 }, (_, length) => new Array<number>(length).fill(0));

/** A byte that is written, and a backslash that would be taken for the start of one. */
const BYTE = /\\x([89a-f][0-9a-f]|5c)/g;
const BACKSLASH = "\\x5c";
const LOOKS_WRITTEN = /\\(?=x(?:[89a-f][0-9a-f]|5c|\+))/g;
/** Where that is too long: the bytes in base64url, and the extension, by which programs tell what a file is. */
const PACKED = /^\\x\+([\w-]+)(\.[A-Za-z0-9]{1,10})?$/;

/** The text for a name, of at most 255 bytes; undefined where there is none. */
export function nameOfBytes(bytes: Uint8Array): string | undefined {
  if (bytes.length > NAME_BYTES_MAX) return undefined;
  const text = shortAscii(bytes, 0, bytes.length) ?? textOf(bytes);
  if (text !== undefined && !standsForBytes(text)) return text;
  const written = write(bytes);
  return fits(written) ? written : pack(bytes);
}

/** The name that a text stands for. */
export function bytesOfName(text: string): Uint8Array<ArrayBuffer> {
  return plainBytes(text) ?? unwritten(text) ?? encoder.encode(text);
}

/** For short ASCII without a backslash. V8 keeps so small an array in its heap, while the encoder allocates a buffer. */
function plainBytes(text: string): Uint8Array<ArrayBuffer> | undefined {
  if (text.length >= CODES.length) return undefined;
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f || code === 0x5c) return undefined;
    bytes[i] = code;
  }
  return bytes;
}

/** The text for a path, as a symlink has one: name by name. Undefined where one of them has none. */
export function pathOfBytes(bytes: Uint8Array): string | undefined {
  const text = textOf(bytes);
  if (text !== undefined && !text.includes("\\x")) return text;
  const names: string[] = [];
  for (let at = 0; at <= bytes.length;) {
    const slash = bytes.indexOf(SLASH, at);
    const end = slash < 0 ? bytes.length : slash;
    const part = bytes.subarray(at, end);
    const name = nameOfBytes(part) ?? textOf(part);
    if (name === undefined) return undefined;
    names.push(name);
    at = end + 1;
  }
  return names.join("/");
}

export function bytesOfPath(text: string): Uint8Array<ArrayBuffer> {
  if (!text.includes("\\x")) return encoder.encode(text);
  const names = text.split("/").map(bytesOfName);
  const bytes = new Uint8Array(names.reduce((sum, name) => sum + name.length + 1, -1)).fill(SLASH);
  let at = 0;
  for (const name of names) {
    bytes.set(name, at);
    at += name.length + 1;
  }
  return bytes;
}

/** The text of up to 48 bytes of ASCII, without a call into the runtime; undefined for all others. */
export function shortAscii(bytes: Uint8Array, at: number, length: number): string | undefined {
  const codes = CODES[length];
  if (codes === undefined) return undefined;
  for (let i = 0; i < length; i++) if ((codes[i] = bytes[at + i]) >= 0x80) return undefined;
  return String.fromCharCode.apply(null, codes);
}

/** Undefined for what is not UTF-8. */
function textOf(bytes: Uint8Array): string | undefined {
  try {
    return utf8.decode(bytes);
  } catch {
    return undefined;
  }
}

/** The bytes that a text was written for; undefined where it stands for itself. */
function unwritten(text: string): Uint8Array<ArrayBuffer> | undefined {
  if (!standsForBytes(text)) return undefined;
  return PACKED.test(text) ? unpack(text) : unwrite(text);
}

/** Whether a text was written for another name. */
export function standsForBytes(text: string): boolean {
  if (!text.includes("\\x") || !fits(text)) return false;
  // Without bytes, only with backslashes, it was written for a text that is itself taken for a written one.
  for (let inner = text;;) {
    const isPacked = PACKED.test(inner);
    if (isPacked || /\\x[89a-f][0-9a-f]/.test(inner)) {
      const bytes = isPacked ? unpack(inner) : unwrite(inner);
      return bytes !== undefined && (isPacked || textOf(bytes) === undefined) && nameOfBytes(bytes) === inner;
    }
    const next = inner.replaceAll(BACKSLASH, "\\");
    if (next === inner || next.replace(LOOKS_WRITTEN, BACKSLASH) !== inner) return false;
    inner = next;
  }
}

function fits(text: string): boolean {
  return text.length <= NAME_BYTES_MAX && encoder.encode(text).length <= NAME_BYTES_MAX;
}

function write(bytes: Uint8Array): string {
  let written = "";
  for (let at = 0; at < bytes.length;) {
    let end = at;
    while (end < bytes.length && sequenceAt(bytes, end) > 0) end += sequenceAt(bytes, end);
    written += utf8.decode(bytes.subarray(at, end)).replace(LOOKS_WRITTEN, BACKSLASH);
    if (end < bytes.length) written += `\\x${bytes[end].toString(16)}`;
    at = end + 1;
  }
  return written;
}

function unwrite(text: string): Uint8Array<ArrayBuffer> {
  // Every other part is a byte, in the brackets of the pattern.
  return new Uint8Array(
    text.split(BYTE).flatMap((part, i) => i % 2 === 1 ? [parseInt(part, 16)] : [...encoder.encode(part)]),
  );
}

function pack(bytes: Uint8Array): string | undefined {
  if (bytes.includes(SLASH) || bytes.includes(0)) return undefined;
  const ascii = String.fromCharCode(...bytes);
  const extension = /(?<=.)\.[A-Za-z0-9]{1,10}$/s.exec(ascii)?.[0] ?? "";
  const stem = bytes.slice(0, bytes.length - extension.length);
  const packed = `\\x+${stem.toBase64({ alphabet: "base64url", omitPadding: true })}${extension}`;
  return fits(packed) ? packed : undefined;
}

function unpack(text: string): Uint8Array<ArrayBuffer> | undefined {
  const [, packed, extension = ""] = PACKED.exec(text)!;
  try {
    const stem = Uint8Array.fromBase64(packed, { alphabet: "base64url", lastChunkHandling: "loose" });
    const bytes = new Uint8Array([...stem, ...encoder.encode(extension)]);
    return bytes.includes(SLASH) || bytes.includes(0) ? undefined : bytes;
  } catch {
    return undefined;
  }
}

/** How many bytes the character of UTF-8 has that starts there; 0 where none does. */
function sequenceAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at];
  if (first < 0x80) return 1;
  const size = first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0;
  const second = bytes[at + 1];
  // Too short forms, surrogates, and what is beyond Unicode.
  if (first === 0xe0 && second < 0xa0 || first === 0xed && second > 0x9f) return 0;
  if (first === 0xf0 && second < 0x90 || first === 0xf4 && second > 0x8f) return 0;
  for (let i = 1; i < size; i++) if ((bytes[at + i] & 0xc0) !== 0x80) return 0;
  return size;
}
