import { AT, SYS } from "./constants.ts";
import { c } from "./libc.ts";

const AT_STATX_DONT_SYNC = 0x4000;
/** STATX_TYPE, STATX_INO and STATX_SIZE. */
const STATX_WANTED = 0x301;

/**
 * The inode number that the kernel has cached for an open file, given as /proc/PID/fd/N. It stands in for the field `ino` of fdinfo,
 * which came with Linux 5.14. FUSE and NFS do not ask their server for it. Undefined if the descriptor is closed or hidden.
 */
export function cachedInodeNumber(link: string): bigint | undefined {
  return cachedInode(link)?.inode;
}

export interface CachedInode {
  readonly inode: bigint;
  /** `major:minor` of its file system. */
  readonly device: string;
  readonly mode: number;
  readonly size: number;
}

/** Likewise, with more of its attributes. The offsets are those of `struct statx`. */
export function cachedInode(link: string): CachedInode | undefined {
  const statx = new BigUint64Array(32);
  const path = new TextEncoder().encode(`${link}\0`);
  if (c.statx(SYS.statx, AT.FDCWD, path, AT_STATX_DONT_SYNC, STATX_WANTED, statx) !== 0) return undefined;
  const [major, minor] = new Uint32Array(statx.buffer, 136, 2);
  const [mode] = new Uint16Array(statx.buffer, 28, 1);
  return { inode: statx[4], device: `${major}:${minor}`, mode, size: Number(statx[5]) };
}
