/** Finds out whether other programs have a file open, by the locks and leases of fcntl(2). */
import { Errno } from "../errno.ts";
import { c, errno } from "./libc.ts";

export type Use = "open" | "idle" | "unknown";

/** NFS, SMB, CIFS and SMB2. */
export const NETWORK_MAGICS: readonly number[] = [0x6969, 0x517b, 0xff534d42, 0xfe534d42];
const F_SETSIG = 10;
const F_OFD_GETLK = 36;
const F_SETLEASE = 1024;
const LOCK_TYPES = { read: 0, write: 1, none: 2 };
/** Ignored by default. A broken lease sends SIGIO otherwise, which ends the process. */
const SIGURG = 23;

/**
 * Whether anything but this descriptor has the file open, for reading or writing. Every user can see locks, but an idle
 * program may hold none. A write lease is granted only if the file is open nowhere else, and only to its owner.
 */
export function useOf(fd: number): Use {
  if (isLockedAgainst(fd, "write")) return "open";
  if (setLease(fd, "write")) {
    setLease(fd, "none");
    return "idle";
  }
  return errno() === Errno.EAGAIN && !isOnNetwork(fd) ? "open" : "unknown";
}

export function setLease(fd: number, type: keyof typeof LOCK_TYPES): boolean {
  if (type !== "none") c.fcntl(fd, F_SETSIG, SIGURG);
  return c.fcntl(fd, F_SETLEASE, LOCK_TYPES[type]) === 0;
}

/** NFS and SMB also refuse a lease if the server has granted no delegation or oplock. */
export function isOnNetwork(fd: number): boolean {
  const statfs = new BigUint64Array(15);
  return c.fstatfs(fd, statfs) === 0 && NETWORK_MAGICS.includes(Number(statfs[0] & 0xffff_ffffn));
}

/** Whether another lock would prevent one of this type. The length 0 means the rest of the file. */
export function isLockedAgainst(fd: number, type: "read" | "write", { start = 0, length = 0 } = {}): boolean {
  // `struct flock` begins with the type, and has the range at byte 8.
  const lock = new Uint8Array(new ArrayBuffer(32));
  lock[0] = LOCK_TYPES[type];
  new BigInt64Array(lock.buffer, 8).set([BigInt(start), BigInt(length)]);
  return c.fcntlLock(fd, F_OFD_GETLK, lock) === 0 && lock[0] !== LOCK_TYPES.none;
}
