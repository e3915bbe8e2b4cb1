import { Owned } from "./owned.ts";
import type { Native } from "./symbols.ts";
import { takeBytes, takeErrorText, VEC_BYTES } from "./vector.ts";

export function moduleOf(native: Native, pointer: Deno.PointerValue): Owned {
  return new Owned("module", pointer, native.wasmtime_module_delete);
}

/** A module from its .wasm. Compiling cannot be interrupted. */
export function compileModule(native: Native, engine: Owned, wasm: Uint8Array<ArrayBuffer>): Owned {
  const length = BigInt(wasm.length);
  return moduleOf(
    native,
    created(native, (out) => native.wasmtime_module_new(engine.ptr(), wasm, length, out)),
  );
}

export function serializeModule(native: Native, module: Owned): Uint8Array<ArrayBuffer> {
  const vec = new Uint8Array(VEC_BYTES);
  refuse(native, native.wasmtime_module_serialize(module.ptr(), vec));
  return takeBytes(native, vec, Infinity);
}

/** Throws the error that a function returned, if it did. */
export function refuse(native: Native, error: Deno.PointerValue): void {
  if (error !== null) throw new Error(takeErrorText(native, error).trimEnd());
}

/** The pointer that a function writes to its parameter `out`. Throws the error that the function returns instead. */
export function created(
  native: Native,
  call: (out: Uint8Array<ArrayBuffer>) => Deno.PointerValue,
): Deno.PointerValue {
  const slot = new BigUint64Array(1);
  refuse(native, call(new Uint8Array(slot.buffer)));
  return Deno.UnsafePointer.create(slot[0]);
}
