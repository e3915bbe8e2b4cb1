/** A pool's file, as both ends expect it. */
import { PAGE_BYTES } from "../../pages/page.ts";
import { F_SEAL } from "../../../os/libc/mod.ts";

export const POOL_PAGES = 32;
/** A page does not begin where a page of the kernel does, for the reason given at `ioBuffer`. */
const SHIFT_BYTES = 64;
/** A multiple of the kernel's page size, which is 64 KiB at most, so that each page can be freed alone. */
export const STRIDE_BYTES = PAGE_BYTES + 64 * 1024;
export const POOL_BYTES = POOL_PAGES * STRIDE_BYTES;
/** The size is fixed, and no seal can be added: one against writing would lock the node out. */
export const SEALS = F_SEAL.SHRINK | F_SEAL.GROW | F_SEAL.SEAL;

/** The memory of a page, in a mapping of the whole file. */
export function bufferOf(mapping: Deno.PointerObject, number: number): ArrayBuffer {
  return Deno.UnsafePointerView.getArrayBuffer(mapping, PAGE_BYTES, number * STRIDE_BYTES + SHIFT_BYTES);
}

/** The result of mmap(2); undefined for MAP_FAILED. */
export function mappingOf(result: Deno.PointerValue): Deno.PointerObject | undefined {
  return result === null || BigInt.asIntN(64, Deno.UnsafePointer.value(result)) === -1n ? undefined : result;
}
