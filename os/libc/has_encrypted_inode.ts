import { AT, SYS } from "./constants.ts";
import { c } from "./libc.ts";

const STATX_ATTR_ENCRYPTED = 0x800n;

/** Whether the kernel encrypts this file or directory with fscrypt. Undefined if it cannot be reached. */
export function hasEncryptedInode(path: string): boolean | undefined {
  const statx = new BigUint64Array(32);
  if (c.statx(SYS.statx, AT.FDCWD, new TextEncoder().encode(`${path}\0`), 0, 0, statx) !== 0) {
    return undefined;
  }
  // This is `stx_attributes`.
  return (statx[1] & STATX_ATTR_ENCRYPTED) !== 0n;
}
