/**
 * A compiled module on disk: a line that says so, the sha256 of what follows, and what wasmtime made. To load it is to
 * run native code, so it is read once, checked, and loaded from the very bytes that were checked.
 */
import { concatenate } from "../../../lib/concatenate.ts";

export interface Compiled {
  readonly kind: "module" | "component";
  readonly code: Uint8Array<ArrayBuffer>;
}

const FIRST_LINES = { module: "lux9 cwasm 1   \n", component: "lux9 component \n" };
const LINE_BYTES = FIRST_LINES.module.length;
const DIGEST_BYTES = 32;
const COMPILED_HEAD_BYTES = LINE_BYTES + DIGEST_BYTES;

export function compiledHead({ kind, code }: Compiled): Uint8Array {
  return concatenate([
    new TextEncoder().encode(FIRST_LINES[kind]),
    newHash().update(code).digest(),
  ]);
}

/** The `code` of a mapped interpreter: `memoryBytes[4] memory[memoryBytes] code`. The memory is empty if the code has its data. */
export function withMemory(memory: Uint8Array, code: Uint8Array): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(4 + memory.length + code.length);
  new DataView(bytes.buffer).setUint32(0, memory.length, true);
  bytes.set(memory, 4);
  bytes.set(code, 4 + memory.length);
  return bytes;
}

export function memoryAndCode(
  bytes: Uint8Array<ArrayBuffer>,
): { memory: Uint8Array; code: Uint8Array<ArrayBuffer> } {
  const end = 4 + new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  return { memory: bytes.subarray(4, end), code: bytes.subarray(end) };
}

/** Undefined if the file is not there or not whole. */
export function readCompiled(file: string): Compiled | undefined {
  let bytes: Uint8Array<ArrayBuffer>;
  try {
    bytes = Deno.readFileSync(file);
  } catch {
    return undefined;
  }
  if (bytes.length <= COMPILED_HEAD_BYTES) return undefined;
  const isComponent = new TextDecoder().decode(bytes.subarray(0, LINE_BYTES)) === FIRST_LINES.component;
  const compiled: Compiled = {
    kind: isComponent ? "component" : "module",
    code: bytes.subarray(COMPILED_HEAD_BYTES),
  };
  return compiledHead(compiled).every((byte, i) => bytes[i] === byte) ? compiled : undefined;
}

/** A Worker mostly gets modules that are loaded already, and starts sooner without node:crypto. */
function newHash(): import("node:crypto").Hash {
  return process.getBuiltinModule("node:crypto").createHash("sha256");
}
