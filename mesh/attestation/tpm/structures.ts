/** The big-endian structures of the TPM 2.0 Library specification, part 2. */
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";

export const ALG = { sha256: 0x0b, null: 0x10, ecdsa: 0x18, ecc: 0x23 } as const;

export const u16 = (value: number): Uint8Array => Uint8Array.of(value >>> 8, value);
export const u32 = (value: number): Uint8Array => concatenate([u16(value >>> 16), u16(value)]);

/** A TPM2B: a length, and the bytes. */
export function sized(...parts: Uint8Array[]): Uint8Array {
  const bytes = concatenate(parts);
  return concatenate([u16(bytes.length), bytes]);
}

/** A TPML_PCR_SELECTION of the SHA-256 bank. Bit N of the mask is PCR N. */
export function selection(mask: number): Uint8Array {
  return concatenate([u32(1), u16(ALG.sha256), Uint8Array.of(3, mask, mask >>> 8, mask >>> 16)]);
}

/** Reads fields in order. Throws EPROTO beyond the end. */
export class Reader {
  #at = 0;

  constructor(readonly bytes: Uint8Array) {}

  take(count: number): Uint8Array {
    if (this.#at + count > this.bytes.length) {
      throw new NineError("EPROTO", `A structure of the TPM is cut short after ${this.bytes.length} bytes`);
    }
    return this.bytes.subarray(this.#at, this.#at += count);
  }

  number(bytes: 1 | 2 | 4): number {
    return this.take(bytes).reduce((value, byte) => value * 256 + byte, 0);
  }

  /** The firmware's event log has this byte order. */
  littleEndian(bytes: 2 | 4): number {
    return this.take(bytes).reduceRight((value, byte) => value * 256 + byte, 0);
  }

  get isAtEnd(): boolean {
    return this.#at === this.bytes.length;
  }

  sized(): Uint8Array {
    return this.take(this.number(2));
  }

  /** A number of P-256, whose leading zeros a TPM may leave out. */
  coordinate(): Uint8Array {
    const bytes = this.sized();
    if (bytes.length > 32) {
      throw new NineError("EPROTO", `A number of P-256 has ${bytes.length} bytes, not 32`);
    }
    return concatenate([new Uint8Array(32 - bytes.length), bytes]);
  }

  rest(): Uint8Array {
    return this.take(this.bytes.length - this.#at);
  }
}
