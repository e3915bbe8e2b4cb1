import { PROT_READ, PROT_WRITE } from "../../os/libc/mod.ts";
import { map, PROT_NONE, RESERVATION, unmap } from "./memory/map.ts";

/**
 * Whether this process can reserve a range of addresses of this size now. Only trying tells: the answer depends on the width of
 * the kernel's addresses, on `ulimit -v` and on the gaps between other mappings. A writable range also counts against
 * `ulimit -d`, and against the machine's memory where overcommit is turned off.
 */
export function canReserve(bytes: number, access: "inaccessible" | "writable"): boolean {
  const protection = access === "writable" ? PROT_READ | PROT_WRITE : PROT_NONE;
  try {
    unmap(map(0n, bytes, protection, RESERVATION), bytes);
    return true;
  } catch {
    return false;
  }
}
