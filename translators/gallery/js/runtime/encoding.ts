/** TextEncoder and TextDecoder of the Encoding Standard, for UTF-8, UTF-16 and windows-1252. */
import { host } from "./host.ts";
import { noteMissing } from "./missing.ts";

type Encoding = "utf-8" | "utf-16le" | "utf-16be" | "windows-1252";

const LABELS: readonly (readonly [RegExp, Encoding])[] = [
  [/^(utf-?8|unicode-1-1-utf-8)$/, "utf-8"],
  [/^(utf-16(le)?|ucs-2|unicode)$/, "utf-16le"],
  [/^utf-16be$/, "utf-16be"],
  [/^(windows-1252|cp1252|latin1|l1|iso-?8859-1|(us-)?ascii)$/, "windows-1252"],
];
/** The bytes 80 to 9f. The others are their code points. */
const WINDOWS_1252 = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";
/** Over bytes as characters: a run of good sequences, or the longest beginning of one, or any other byte. */
const UTF8_PARTS = new RegExp(
  "((?:[^\\x80-\\xff]|[\\xc2-\\xdf]T|(?:THREE)T|(?:FOUR)TT){1,4096})|THREE|(?:FOUR)T?|[^]"
    .replaceAll("THREE", "\\xe0[\\xa0-\\xbf]|\\xed[\\x80-\\x9f]|[\\xe1-\\xec\\xee\\xef]T")
    .replaceAll("FOUR", "\\xf0[\\x90-\\xbf]|\\xf4[\\x80-\\x8f]|[\\xf1-\\xf3]T")
    .replaceAll("T", "[\\x80-\\xbf]"),
  "g",
);
const NOTHING = new Uint8Array(0);

export class TextEncoder {
  readonly encoding = "utf-8";

  encode(text = ""): Uint8Array<ArrayBuffer> {
    return host.encode(String(text).toWellFormed());
  }

  encodeInto(text: string, into: Uint8Array): { read: number; written: number } {
    const bytes = this.encode(text.slice(0, into.length + 1));
    let written = Math.min(bytes.length, into.length);
    while (isContinuation(bytes[written])) written--;
    into.set(bytes.subarray(0, written));
    return { read: host.decode(bytes.subarray(0, written))!.length, written };
  }
}

export class TextDecoder {
  readonly encoding: Encoding;
  readonly fatal: boolean;
  readonly ignoreBOM: boolean;
  /** Of a stream: the beginning of a character that the next bytes may complete. */
  #rest: Uint8Array = NOTHING;
  #isAtStart = true;

  constructor(label = "utf-8", { fatal = false, ignoreBOM = false } = {}) {
    const found = LABELS.find(([labels]) => labels.test(label.trim().toLowerCase()));
    if (!found) {
      noteMissing(`TextDecoder for ${label}`);
      throw new RangeError(
        `There is no encoding ${label}, only ${LABELS.map(([, name]) => name).join(", ")}`,
      );
    }
    this.encoding = found[1];
    this.fatal = fatal;
    this.ignoreBOM = ignoreBOM;
  }

  decode(data: ArrayBufferLike | ArrayBufferView = NOTHING, { stream = false } = {}): string {
    const bytes = this.#rest.length === 0 ? bytesOf(data) : joined([this.#rest, bytesOf(data)]);
    const end = stream ? wholeLength(bytes, this.encoding) : bytes.length;
    this.#rest = bytes.slice(end);
    const text = decode(bytes.subarray(0, end), this.encoding, this.fatal);
    const hasMark = this.#isAtStart && !this.ignoreBOM && text[0] === "\ufeff";
    this.#isAtStart = !stream || this.#isAtStart && text === "";
    return hasMark ? text.slice(1) : text;
  }
}

export function decode(bytes: Uint8Array, encoding: Encoding, isFatal = false): string {
  if (encoding === "windows-1252") {
    return characters(bytes).replace(/[\x80-\x9f]/g, (byte) => WINDOWS_1252[byte.charCodeAt(0) - 0x80]);
  }
  const text = encoding === "utf-8" ? host.decode(bytes) : codeUnits(bytes, encoding === "utf-16le");
  if (text !== undefined && (encoding === "utf-8" || text.isWellFormed())) return text;
  if (isFatal) throw new TypeError(`The data is not valid ${encoding}`);
  return text?.toWellFormed() ?? characters(bytes).replace(
    UTF8_PARTS,
    (part, good, at) => good ? host.decode(bytes.subarray(at, at + part.length))! : "\ufffd",
  );
}

export function isBytes(value: unknown): value is ArrayBufferLike | ArrayBufferView {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer || value instanceof SharedArrayBuffer;
}

export function bytesOf(data: ArrayBufferLike | ArrayBufferView): Uint8Array {
  if (!isBytes(data) && !Array.isArray(data)) {
    throw new TypeError(`Bytes are needed, and this is a value of the type ${typeof data}`);
  }
  return ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data);
}

export function joined(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  parts.reduce((at, part) => (whole.set(part, at), at + part.length), 0);
  return whole;
}

function isContinuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

/** The length without a last character that is not complete yet. */
function wholeLength(bytes: Uint8Array, encoding: Encoding): number {
  if (encoding === "windows-1252") return bytes.length;
  if (encoding !== "utf-8") {
    const even = bytes.length & ~1;
    return (bytes[even - (encoding === "utf-16le" ? 1 : 2)] & 0xfc) === 0xd8 ? even - 2 : even;
  }
  let at = bytes.length - 1;
  while (at > bytes.length - 3 && isContinuation(bytes[at])) at--;
  const needed = bytes[at] >= 0xf0 ? 4 : bytes[at] >= 0xe0 ? 3 : bytes[at] >= 0xc2 ? 2 : 0;
  return at + needed > bytes.length ? at : bytes.length;
}

/** An odd byte at the end becomes a lone surrogate, unless it follows one. */
function codeUnits(bytes: Uint8Array, isLittleEndian: boolean): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const units = new Uint16Array(bytes.length >> 1).map((_, i) => view.getUint16(2 * i, isLittleEndian));
  return characters(units) + (bytes.length % 2 === 1 && (units.at(-1)! & 0xfc00) !== 0xd800 ? "\ud800" : "");
}

function characters(units: Uint8Array | Uint16Array): string {
  const parts: string[] = [];
  for (let at = 0; at < units.length; at += 4096) {
    parts.push(Reflect.apply(String.fromCharCode, undefined, units.subarray(at, at + 4096)));
  }
  return parts.join("");
}
