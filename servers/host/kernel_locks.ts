import { Errno, LockTable, LockType, O } from "../../9p/interface/mod.ts";
import type { FileLocks, Lock, LockRequest } from "../../9p/mod.ts";
import { c, errno, failure } from "../../os/libc/mod.ts";
import type { Handle } from "./handle.ts";

const F_OFD_GETLK = 36;
const F_OFD_SETLK = 37;
const LOCK_NB = 4;
/** LOCK_SH, LOCK_EX and LOCK_UN of flock(2). */
const FLOCK_OPERATIONS = { read: 1, write: 2, unlock: 8 };
/** 9P has one kind of lock, and the kernel has two. Lux9's mount marks flock(2) in the name of the owner. */
const FLOCK_OWNER = /(^|:)flock /;
/** Each table has one file. */
const FILE = 0;

type Range = Pick<Lock, "start" | "end">;

const byHandle = new WeakMap<Handle, KernelLocks>();

/** Takes an open file's locks in this machine's kernel, so that they hold against its programs. They end with the descriptor. */
export function kernelLocks(handle: Handle): FileLocks | undefined {
  if (handle.kind !== "regular") return undefined;
  return byHandle.getOrInsertComputed(handle, () => new KernelLocks(handle));
}

class KernelLocks implements FileLocks {
  /** The kernel sees all owners that share the descriptor as one, so they are told apart here. */
  readonly #held = new LockTable();

  constructor(readonly handle: Handle) {}

  lock(request: LockRequest): Promise<boolean> {
    return Promise.try(() => {
      if (FLOCK_OWNER.test(request.clientId)) {
        return isTaken(c.flock(this.handle.fd, FLOCK_OPERATIONS[request.type] | LOCK_NB));
      }
      const lock = this.#lockOf(request);
      if (request.type === "unlock") return this.#release(lock), true;
      if (this.#held.conflict(FILE, lock) || !this.#set(this.#possible(lock.type), lock)) return false;
      this.#held.take(FILE, lock);
      return true;
    });
  }

  getlock(request: LockRequest): Promise<LockRequest | undefined> {
    return Promise.try(() => {
      const lock = this.#lockOf(request);
      const held = this.#held.conflict(FILE, lock) ?? this.#ask(lock);
      if (!held) return undefined;
      const type = held.type === LockType.READ ? "read" : "write";
      const length = held.end === Infinity ? 0 : held.end - held.start;
      return { type, start: held.start, length, procId: 0, clientId: "" };
    });
  }

  /** Unlocks the parts of the range that no other owner holds. */
  #release(range: Lock): void {
    this.#held.release(FILE, range);
    let { start } = range;
    for (const held of this.#held.on(FILE).toSorted((a, b) => a.start - b.start)) {
      const end = Math.min(held.start, range.end);
      if (start < end) this.#set(LockType.UNLOCK, { start, end });
      start = Math.max(start, held.end);
    }
    if (start < range.end) this.#set(LockType.UNLOCK, { start, end: range.end });
  }

  /** A mount sends all locks of a process through one of its open files, whose mode may allow only the other type. */
  #possible(type: LockType): LockType {
    const mode = this.handle.flags & O.ACCMODE;
    return mode === O.RDONLY ? LockType.READ : mode === O.WRONLY ? LockType.WRITE : type;
  }

  #set(type: LockType, range: Range): boolean {
    return isTaken(c.fcntlLock(this.handle.fd, F_OFD_SETLK, new Uint8Array(structOf(type, range).buffer)));
  }

  #ask(lock: Lock): Range & { type: number } | undefined {
    const struct = structOf(lock.type, lock);
    if (c.fcntlLock(this.handle.fd, F_OFD_GETLK, new Uint8Array(struct.buffer)) < 0) {
      throw failure(errno(), "Ask for the locks of a file");
    }
    const type = Number(struct[0] & 0xffffn);
    const start = Number(struct[1]);
    const length = Number(struct[2]);
    return type === LockType.UNLOCK ? undefined : { type, start, end: start + (length || Infinity) };
  }

  /** `unlock` becomes a write lock, which every lock is in the way of. */
  #lockOf({ type, start, length, procId, clientId }: LockRequest): Lock {
    const owner = { session: this, procId, clientId };
    const end = start + (length || Infinity);
    return { type: type === "read" ? LockType.READ : LockType.WRITE, start, end, owner, through: this };
  }
}

/** `struct flock` on a little-endian machine of 64 bits: l_type with l_whence, l_start, l_len and l_pid. */
function structOf(type: LockType, { start, end }: Range): BigInt64Array<ArrayBuffer> {
  return BigInt64Array.from([type, start, end === Infinity ? 0 : end - start, 0], (word) => BigInt(word));
}

function isTaken(result: number): boolean {
  if (result === 0) return true;
  if (errno() === Errno.EAGAIN || errno() === Errno.EACCES) return false;
  throw failure(errno(), "Lock a file");
}
