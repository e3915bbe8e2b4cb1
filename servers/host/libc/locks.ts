/** The kernel's two kinds of file lock. Both belong to the open file, and neither call waits. */
import { Errno, LockType, O } from "../../../9p/interface/mod.ts";
import type { Lock } from "../../../9p/mod.ts";
import { c, errno, failure } from "../../../os/libc/mod.ts";

const F_OFD_GETLK = 36;
const F_OFD_SETLK = 37;
const LOCK_NB = 4;
/** LOCK_SH, LOCK_EX and LOCK_UN of flock(2). */
const FLOCK_OPERATIONS = { read: 1, write: 2, unlock: 8 };
/** A file system without locks, where no program can hold one either. */
const UNSUPPORTED: readonly number[] = [Errno.EOPNOTSUPP, Errno.ENOSYS, Errno.EINVAL];

type Range = Pick<Lock, "start" | "end">;

/** flock(2). Returns false if another open file is in the way. */
export function setFlock(fd: number, type: keyof typeof FLOCK_OPERATIONS): boolean {
  return isTaken(c.flock(fd, FLOCK_OPERATIONS[type] | LOCK_NB));
}

/** fcntl(2). Returns false if another open file is in the way. */
export function setLock(fd: number, type: LockType, range: Range): boolean {
  return isTaken(c.fcntlLock(fd, F_OFD_SETLK, new Uint8Array(structOf(type, range).buffer)));
}

/** Returns `type` if a file opened with `flags` can take such a lock, and otherwise the only type that it can take. */
export function allowedType(flags: number, type: Lock["type"]): Lock["type"] {
  const mode = flags & O.ACCMODE;
  return mode === O.RDONLY ? LockType.READ : mode === O.WRONLY ? LockType.WRITE : type;
}

export function conflictingLock(fd: number, lock: Lock): Range & Pick<Lock, "type"> | undefined {
  const struct = structOf(lock.type, lock);
  if (c.fcntlLock(fd, F_OFD_GETLK, new Uint8Array(struct.buffer)) < 0) {
    if (UNSUPPORTED.includes(errno())) return undefined;
    throw failure(errno(), "Ask for the locks of a file");
  }
  const type = Number(struct[0] & 0xffffn) as LockType;
  const start = Number(struct[1]);
  const length = Number(struct[2]);
  return type === LockType.UNLOCK ? undefined : { type, start, end: start + (length || Infinity) };
}

/** The parts of `range` that none of `locks` covers. */
export function* gapsIn(range: Range, locks: readonly Range[]): Generator<Range> {
  let { start } = range;
  for (const held of locks.toSorted((a, b) => a.start - b.start)) {
    const end = Math.min(held.start, range.end);
    if (start < end) yield { start, end };
    start = Math.max(start, held.end);
  }
  if (start < range.end) yield { start, end: range.end };
}

/** `struct flock` on a little-endian machine of 64 bits: l_type with l_whence, l_start, l_len and l_pid. */
function structOf(type: LockType, { start, end }: Range): BigInt64Array<ArrayBuffer> {
  // A length of 0 has no end. A client may name an end beyond the largest offset.
  const length = end > Number.MAX_SAFE_INTEGER ? 0 : end - start;
  const first = Math.min(start, Number.MAX_SAFE_INTEGER);
  return BigInt64Array.from([type, first, length, 0], (word) => BigInt(word));
}

function isTaken(result: number): boolean {
  if (result === 0 || UNSUPPORTED.includes(errno())) return true;
  if (errno() === Errno.EAGAIN || errno() === Errno.EACCES) return false;
  throw failure(errno(), "Lock a file");
}
