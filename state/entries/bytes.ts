import { type Author, AUTHOR_BYTES, authorBytes, authorOf } from "./id.ts";
import type { Stamp } from "./stamp.ts";

/** Thrown by unpacking only: the bytes are not a valid encoding. */
export class Malformed extends Error {
  override readonly name = "Malformed";
}

/** Times are stored relative to 2020-09-13, so that the seconds of a present-day time take few bytes. */
const EPOCH_SEC = 1_600_000_000;
/** Zigzag encoding doubles the seconds, and numbers are exact only below 2^53. */
const PACKED_SEC_MAX = 2 ** 53 - 1;

export interface Time {
  /** Seconds since 1970, whole, of either sign, at most 2^51. */
  readonly sec: number;
  /** 0 to 999,999,999. */
  readonly nsec: number;
}

/** Negative if `a` is earlier. */
export function compareTimes(a: Time, b: Time): number {
  return a.sec - b.sec || a.nsec - b.nsec;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const SHORT_BYTES = 13;
/** The buffer that all Packers share. A value that outgrows it gets its own. */
const room = new Uint8Array(4096);
const authorRoom = new Uint8Array(AUTHOR_BYTES);

/** Encodes a value. Use one Packer at a time: the buffer is shared, and `take` copies out of it. */
export class Packer {
  #bytes = room;
  #length = 0;

  u8(value: number): this {
    this.#need(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  /** LEB128: seven bits a byte, the lowest first. */
  number(value: number): this {
    this.#need(8);
    while (value >= 128) {
      this.#bytes[this.#length++] = (value % 128) | 128;
      value = Math.floor(value / 128);
    }
    this.#bytes[this.#length++] = value;
    return this;
  }

  raw(bytes: Uint8Array): this {
    this.#need(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Length-prefixed bytes. */
  bytes(bytes: Uint8Array): this {
    return this.number(bytes.length).raw(bytes);
  }

  text(text: string): this {
    // Most texts are short ASCII, and TextEncoder would allocate an array for each.
    const start = this.#length;
    this.number(text.length).#need(text.length);
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (code >= 0x80) {
        this.#length = start;
        return this.bytes(encoder.encode(text));
      }
      this.#bytes[this.#length++] = code;
    }
    return this;
  }

  author(author: Author): this {
    return this.raw(authorBytes(author, authorRoom));
  }

  /** Leaves out the author if it is `expected`. */
  stamp({ at, author }: Stamp, expected: Author): this {
    this.number(at * 2 + (author === expected ? 0 : 1));
    return author === expected ? this : this.author(author);
  }

  time({ sec, nsec }: Time): this {
    const offset = sec - EPOCH_SEC;
    return this.number(offset < 0 ? -offset * 2 - 1 : offset * 2).number(nsec);
  }

  take(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  #need(count: number): void {
    if (this.#length + count <= this.#bytes.length) return;
    const larger = new Uint8Array((this.#length + count) * 2);
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
  }
}

/**
 * Decodes a value, and throws Malformed at the first byte that Packer would not have written. Returns copies,
 * except from `view` and `restView`.
 */
export class Unpacker {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  u8(): number {
    if (this.#at >= this.#bytes.length) throw new Malformed("It ends too early");
    return this.#bytes[this.#at++];
  }

  number(max = 2 ** 49): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++, scale *= 128) {
      const byte = this.u8();
      value += (byte & 127) * scale;
      if (byte < 128) {
        if (byte === 0 && i > 0) throw new Malformed("A number is longer than necessary");
        if (value > max) throw new Malformed(`A number is ${value}, and at most ${max}`);
        return value;
      }
    }
    throw new Malformed("A number is longer than eight bytes");
  }

  raw(count: number): Uint8Array {
    return this.view(count).slice();
  }

  bytes(max: number): Uint8Array {
    return this.raw(this.number(max));
  }

  text(max: number): string {
    const bytes = this.view(this.number(max));
    // As in packing, a call of the decoder costs more than a short text in ASCII.
    if (bytes.length < SHORT_BYTES) {
      let text = "";
      for (let i = 0; i < bytes.length && bytes[i] < 0x80; i++) text += String.fromCharCode(bytes[i]);
      if (text.length === bytes.length) return text;
    }
    try {
      return decoder.decode(bytes);
    } catch {
      throw new Malformed("A text is not UTF-8");
    }
  }

  author(): Author {
    return authorOf(this.view(AUTHOR_BYTES));
  }

  stamp(expected: Author): Stamp {
    const packed = this.number();
    const at = Math.floor(packed / 2);
    if (at === 0) throw new Malformed("A time is 0");
    if (packed % 2 === 0) return { at, author: expected };
    const author = this.author();
    if (author === expected) throw new Malformed("An author is written that must be left out");
    return { at, author };
  }

  time(): Time {
    const packed = this.number(PACKED_SEC_MAX);
    const sec = EPOCH_SEC + (packed % 2 === 1 ? -(packed + 1) / 2 : packed / 2);
    return { sec, nsec: this.number(999_999_999) };
  }

  /** A copy of the remaining bytes. */
  rest(): Uint8Array {
    return this.raw(this.#bytes.length - this.#at);
  }

  /** A view of the remaining bytes. */
  restView(): Uint8Array {
    return this.view(this.#bytes.length - this.#at);
  }

  end(): void {
    if (this.#at < this.#bytes.length) {
      throw new Malformed(`${this.#bytes.length - this.#at} bytes are left over`);
    }
  }

  /** Deno keeps no array on V8's heap, so even a copy of 8 bytes takes nine times as long as a view. */
  view(count: number): Uint8Array {
    if (count > this.#bytes.length - this.#at) throw new Malformed("It ends too early");
    this.#at += count;
    return this.#bytes.subarray(this.#at - count, this.#at);
  }
}
