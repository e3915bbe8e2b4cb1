/**
 * A compiled module on disk: a line that says so, the sha256 of what follows, and what wasmtime made. To load it is to
 * run native code, so it is read once, checked, and loaded from the very bytes that were checked.
 */
import { createHash } from "node:crypto";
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
    createHash("sha256").update(code).digest(),
  ]);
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
