import { AT, SYS } from "./constants.ts";
import { c } from "./libc.ts";

const AT_STATX_DONT_SYNC = 0x4000;
const STATX_INO = 0x100;

/**
 * The inode number that the kernel has cached for an open file, given as /proc/PID/fd/N. It stands in for the field `ino` of fdinfo,
 * which came with Linux 5.14. FUSE and NFS do not ask their server for it. Undefined if the descriptor is closed or hidden.
 */
export function cachedInodeNumber(link: string): bigint | undefined {
  const statx = new BigUint64Array(32);
  const path = new TextEncoder().encode(`${link}\0`);
  return c.statx(SYS.statx, AT.FDCWD, path, AT_STATX_DONT_SYNC, STATX_INO, statx) === 0
    ? statx[4]
    : undefined;
}
