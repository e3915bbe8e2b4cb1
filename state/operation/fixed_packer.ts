import { crc32 } from "node:zlib";
import { NineError } from "../../os/mod.ts";
import type { Timestamp } from "../../9p/mod.ts";

const utf8 = new TextEncoder();
const fromUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const ABSENT = 0xffffffff;
const SHORT_BYTES = 32;
/** An array for each length of a short text. A string that grows by characters would be a chain of as many pieces. */
const CODES = Array.from({ length: SHORT_BYTES }, (_, length) => new Array<number>(length).fill(0));
/** Numbers are copied here to be read: a DataView of each record would cost more than all its fields. */
const WORD = new DataView(new ArrayBuffer(8));

/**
 * Writes values back to back, little-endian: integers as 64-bit floats, texts and bytes after their length.
 * Each number has a fixed width, unlike in the `Packer` of state/entries. Both encodings are stored formats.
 */
export class FixedPacker {
  #bytes = new Uint8Array(4096);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;

  /** Empties the buffer. */
  begin(): this {
    this.#length = 0;
    return this;
  }

  u8(value: number): this {
    this.#ensure(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u32(value: number): this {
    this.#ensure(4);
    this.#view.setUint32(this.#length, value, true);
    this.#length += 4;
    return this;
  }

  /** Any safe integer, positive or negative. */
  integer(value: number): this {
    this.#ensure(8);
    this.#view.setFloat64(this.#length, value, true);
    this.#length += 8;
    return this;
  }

  time({ sec, nsec }: Timestamp): this {
    return this.integer(sec).u32(nsec);
  }

  text(value: string): this {
    this.#ensure(4 + value.length * 3);
    const bytes = this.#bytes;
    const at = this.#length + 4;
    let written = 0;
    // For short ASCII text, this loop is faster than a call of the encoder.
    if (value.length < SHORT_BYTES) {
      for (; written < value.length && value.charCodeAt(written) < 0x80; written++) {
        bytes[at + written] = value.charCodeAt(written);
      }
    }
    if (written < value.length) written = utf8.encodeInto(value, bytes.subarray(at)).written;
    this.#view.setUint32(this.#length, written, true);
    this.#length += 4 + written;
    return this;
  }

  bytes(value: Uint8Array | null): this {
    this.#ensure(4 + (value?.byteLength ?? 0));
    this.#view.setUint32(this.#length, value?.byteLength ?? ABSENT, true);
    this.#length += 4;
    if (value) {
      this.#bytes.set(value, this.#length);
      this.#length += value.byteLength;
    }
    return this;
  }

  /** The bytes written so far, as a view that is valid until the next `begin`. */
  packed(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Like `packed`, but overwrites the first four bytes with a CRC-32 of the rest. */
  sealed(): Uint8Array<ArrayBuffer> {
    this.#view.setUint32(0, crc32(this.#bytes.subarray(4, this.#length)), true);
    return this.packed();
  }

  #ensure(count: number): void {
    const wanted = this.#length + count;
    if (wanted <= this.#bytes.byteLength) return;
    const larger = new Uint8Array(Math.max(wanted, this.#bytes.byteLength * 2));
    larger.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = larger;
    this.#view = new DataView(larger.buffer);
  }
}

/** Reads the output of a FixedPacker. Throws EIO if the input ends early. */
export class FixedUnpacker {
  #at = 0;

  constructor(readonly source: Uint8Array) {}

  /** Bytes not read yet. */
  get left(): number {
    return this.source.byteLength - this.#at;
  }

  u8(): number {
    return this.source[this.#take(1)];
  }

  u32(): number {
    return this.#word(4).getUint32(0, true);
  }

  integer(): number {
    return this.#word(8).getFloat64(0, true);
  }

  time(): Timestamp {
    return { sec: this.integer(), nsec: this.u32() };
  }

  text(): string {
    const length = this.u32();
    const at = this.#take(length);
    if (length < SHORT_BYTES) {
      // Short texts are mostly ASCII, and for those this loop is faster than a call of the decoder.
      const codes = CODES[length];
      let i = 0;
      for (; i < length && this.source[at + i] < 0x80; i++) codes[i] = this.source[at + i];
      if (i === length) return String.fromCharCode.apply(null, codes);
    }
    try {
      return fromUtf8.decode(this.source.subarray(at, at + length));
    } catch {
      throw new NineError("EIO", `A record has a text at ${at} that is not UTF-8`);
    }
  }

  /** A view of the source. */
  bytes(): Uint8Array | null {
    const length = this.u32();
    if (length === ABSENT) return null;
    const at = this.#take(length);
    return this.source.subarray(at, at + length);
  }

  /** The remaining bytes, as a view of the source. */
  rest(): Uint8Array {
    const at = this.#take(this.left);
    return this.source.subarray(at);
  }

  #word(count: number): DataView {
    const at = this.#take(count);
    for (let i = 0; i < count; i++) WORD.setUint8(i, this.source[at + i]);
    return WORD;
  }

  #take(count: number): number {
    const at = this.#at;
    if (count > this.source.byteLength - at) {
      throw new NineError(
        "EIO",
        `A record of ${this.source.byteLength} bytes ends at ${at}, ${count} bytes too early`,
      );
    }
    this.#at += count;
    return at;
  }
}
