import { c, PROT_READ, PROT_WRITE } from "../../os/libc/mod.ts";

const PROT_NONE = 0;
/** MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, which have the same values on x86_64 and aarch64. */
const RESERVATION = 0x2 | 0x20 | 0x4000;
const MAP_FAILED = 2n ** 64n - 1n;

/**
 * Whether this process can reserve a range of addresses of this size now. Only trying tells: the answer depends on the width of
 * the kernel's addresses, on `ulimit -v` and on the gaps between other mappings. A writable range also counts against
 * `ulimit -d`, and against the machine's memory where overcommit is turned off.
 */
export function canReserve(bytes: number, access: "inaccessible" | "writable"): boolean {
  const protection = access === "writable" ? PROT_READ | PROT_WRITE : PROT_NONE;
  const address = c.mmap(0, bytes, protection, RESERVATION, -1, 0);
  if (BigInt.asUintN(64, Deno.UnsafePointer.value(address)) === MAP_FAILED) return false;
  c.munmap(address, bytes);
  return true;
}
