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

/** `\0asm` and version 1. */
export const MODULE_HEAD: Uint8Array = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
const COMPONENT_HEAD = Uint8Array.of(0, 0x61, 0x73, 0x6d, 0x0d, 0, 1, 0);

export function isCoreModule(wasm: Uint8Array): boolean {
  return startsWith(wasm, MODULE_HEAD);
}

export function isComponent(wasm: Uint8Array): boolean {
  return startsWith(wasm, COMPONENT_HEAD);
}

/** Whether this is a core module whose first section is the custom section `name`, which is given as a `vector`. */
export function startsWithSection(wasm: Uint8Array, name: Uint8Array): boolean {
  const [first] = sectionsOf(wasm);
  return isCoreModule(wasm) && first?.id === 0 && startsWith(first.body, name);
}

/** The bodies are views. The last one is cut short if the file is. */
export function* sectionsOf(wasm: Uint8Array): Generator<{ id: number; body: Uint8Array }> {
  for (let at = MODULE_HEAD.length; at < wasm.length;) {
    const [size, start] = readLeb128(wasm, at + 1);
    yield { id: wasm[at], body: wasm.subarray(start, start + size) };
    at = start + size;
  }
}

function startsWith(bytes: Uint8Array, start: Uint8Array): boolean {
  return start.every((byte, i) => bytes[i] === byte);
}
