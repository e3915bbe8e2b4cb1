/** Pieces of WebAssembly's binary format: chapter 5 of its specification. */
import { concatenate } from "../../lib/concatenate.ts";

type Bytes = Uint8Array | readonly number[];

/** Unsigned, of up to 32 bits. */
export function leb128(value: number): number[] {
  return value < 0x80 ? [value] : [value & 0x7f | 0x80, ...leb128(value >>> 7)];
}

/** The number at an offset, and the offset behind it. */
export function readLeb128(bytes: Uint8Array, at: number): [number, number] {
  let value = 0;
  for (let shift = 0; shift < 35; shift += 7) {
    value += (bytes[at] & 0x7f) * 2 ** shift;
    if (!(bytes[at++] & 0x80)) break;
  }
  return [value, at];
}

/** The parts, behind their length in bytes. */
export function vector(...parts: readonly Bytes[]): Uint8Array {
  const whole = concatenate(parts.map((part) => part instanceof Uint8Array ? part : Uint8Array.from(part)));
  return concatenate([Uint8Array.from(leb128(whole.length)), whole]);
}

export function section(id: number, ...parts: readonly Bytes[]): Uint8Array {
  return concatenate([Uint8Array.of(id), vector(...parts)]);
}
