/**
 * A compiled module on disk: a line that says so, the sha256 of what follows, and what wasmtime made. To load it is to
 * run native code, so it is read once, checked, and loaded from the very bytes that were checked.
 */
import { createHash } from "node:crypto";
import { concatenate } from "../../../lib/concatenate.ts";

const MAGIC = new TextEncoder().encode("lux9 cwasm 1   \n");
const DIGEST_BYTES = 32;
const COMPILED_HEAD_BYTES = MAGIC.length + DIGEST_BYTES;

export function compiledHead(code: Uint8Array): Uint8Array {
  return concatenate([MAGIC, createHash("sha256").update(code).digest()]);
}

/** The code, or undefined if the file is not there or not whole. */
export function readCompiled(file: string): Uint8Array<ArrayBuffer> | undefined {
  let bytes: Uint8Array<ArrayBuffer>;
  try {
    bytes = Deno.readFileSync(file);
  } catch {
    return undefined;
  }
  if (bytes.length <= COMPILED_HEAD_BYTES) return undefined;
  const code = bytes.subarray(COMPILED_HEAD_BYTES);
  return compiledHead(code).every((byte, i) => bytes[i] === byte) ? code : undefined;
}
