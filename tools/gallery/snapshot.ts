/**
 * Runs a module's initialisation now, and makes the resulting memory its data, as Wizer does. The module must keep all its
 * state in memory: globals and tables stay as they were. Section numbers are those of the WebAssembly specification, 5.5.
 */
import { createHash } from "node:crypto";
import { concatenate } from "../../lib/concatenate.ts";
import { leb128, readLeb128, section, vector } from "../../translators/script/mod.ts";

const MEMORY = 5;
const DATA = 11;
const DATA_COUNT = 12;
const PAGE_BYTES = 64 * 1024;
/** Fewer zeros than this are shorter than the head of a new segment. */
const GAP_BYTES_MIN = 16;

export function snapshot(wasm: Uint8Array<ArrayBuffer>, initialise: string): Uint8Array {
  const memory = memoryAfter(wasm, initialise);
  const segments = segmentsOf(memory);
  const parts: Uint8Array[] = [wasm.subarray(0, 8)];
  for (let at = 8; at < wasm.length;) {
    const [size, start] = readLeb128(wasm, at + 1);
    const id = wasm[at];
    if (id === MEMORY) parts.push(section(id, [1, 0], leb128(memory.length / PAGE_BYTES)));
    else if (id === DATA_COUNT) parts.push(section(id, leb128(segments.length)));
    else if (id === DATA) parts.push(section(id, leb128(segments.length), concatenate(segments)));
    else parts.push(wasm.subarray(at, start + size));
    at = start + size;
  }
  return concatenate(parts);
}

/** The clock and the random bytes are fixed, so that each build gives the same memory. */
function memoryAfter(wasm: Uint8Array<ArrayBuffer>, initialise: string): Uint8Array {
  const module = new WebAssembly.Module(wasm);
  const bytes = () => new Uint8Array((exports.memory as WebAssembly.Memory).buffer);
  const allowed: Record<string, (...args: number[]) => number> = {
    clock_time_get: (_clock, _precision, at) => (bytes().fill(0, at, at + 8), 0),
    // Not zeros: QuickJS keys its hash function with them, and short strings would all collide.
    random_get(at, length) {
      bytes().set(createHash("shake128", { outputLength: length }).digest(), at);
      return 0;
    },
    fd_write(_fd, iovec) {
      const [at, length] = new Uint32Array(bytes().buffer, iovec, 2);
      throw new Error(
        `The initialisation failed: ${new TextDecoder().decode(bytes().subarray(at, at + length))}`,
      );
    },
  };
  const imports = WebAssembly.Module.imports(module).map(({ name }) => [
    name,
    allowed[name] ?? (() => {
      throw new Error(`The initialisation called ${name}, whose answer differs between runs`);
    }),
  ]);
  const { exports } = new WebAssembly.Instance(module, {
    wasi_snapshot_preview1: Object.fromEntries(imports),
  });
  (exports[initialise] as () => void)();
  return bytes();
}

function segmentsOf(memory: Uint8Array): Uint8Array[] {
  const I32_CONST = 0x41;
  const END = 0x0b;
  const segments: Uint8Array[] = [];
  for (let start = 0; start < memory.length; start++) {
    if (memory[start] === 0) continue;
    let end = start + 1;
    for (let at = end; at < Math.min(end + GAP_BYTES_MIN, memory.length); at++) {
      if (memory[at] !== 0) end = at + 1;
    }
    // The offset is signed: a last byte with bit 6 would make it negative.
    const offset = leb128(start);
    if (offset.at(-1)! & 0x40) offset.splice(-1, 1, offset.at(-1)! | 0x80, 0);
    segments.push(
      concatenate([Uint8Array.of(0, I32_CONST, ...offset, END), vector(memory.subarray(start, end))]),
    );
    start = end;
  }
  return segments;
}
