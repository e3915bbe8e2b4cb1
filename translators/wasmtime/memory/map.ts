import { c, errno, failure } from "../../../os/libc/mod.ts";

// These have the same values on x86_64 and aarch64.
export const PROT_NONE = 0;
export const MAP_PRIVATE = 0x2;
export const MAP_FIXED = 0x10;
/** MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE */
export const RESERVATION: number = MAP_PRIVATE | 0x20 | 0x4000;
const MAP_FAILED = 2n ** 64n - 1n;

/** Calls mmap(2), and returns the address. Throws if it fails. */
export function map(address: bigint, bytes: number, protection: number, flags: number, fd = -1): bigint {
  const mapped = c.mmap(address, bytes, protection, flags, fd, 0);
  const number = errno();
  const at = BigInt.asUintN(64, Deno.UnsafePointer.value(mapped));
  if (at === MAP_FAILED) throw failure(number, `mmap of ${bytes} bytes`);
  return at;
}

export function unmap(address: bigint, bytes: number): void {
  c.munmap(Deno.UnsafePointer.create(address), bytes);
}

/** A view of mapped memory. It must not be used after that is unmapped. */
export function bytesAt(address: bigint, length: number): Uint8Array {
  if (length === 0) return new Uint8Array();
  return new Uint8Array(Deno.UnsafePointerView.getArrayBuffer(Deno.UnsafePointer.create(address)!, length));
}
