import { FLOCK_OWNER, LockTable, LockType } from "../../9p/interface/mod.ts";
import type { FileLocks, Lock, LockRequest } from "../../9p/mod.ts";
import type { Handle } from "./handle.ts";
import { allowedType, conflictingLock, gapsIn, setFlock, setLock } from "./libc/locks.ts";

/** Each table has one file. */
const FILE = 0;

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
        return setFlock(this.handle.fd, request.type);
      }
      const lock = this.#lockOf(request);
      if (request.type === "unlock") return this.#release(lock), true;
      // A mount sends all locks of a process through one of its open files, whose mode may allow only the other type.
      const type = allowedType(this.handle.flags, lock.type);
      if (this.#held.conflict(FILE, lock) || !setLock(this.handle.fd, type, lock)) return false;
      this.#held.take(FILE, lock);
      return true;
    });
  }

  getlock(request: LockRequest): Promise<LockRequest | undefined> {
    return Promise.try(() => {
      const lock = this.#lockOf(request);
      const held = this.#held.conflict(FILE, lock) ?? conflictingLock(this.handle.fd, lock);
      if (!held) return undefined;
      const type = held.type === LockType.READ ? "read" : "write";
      const length = held.end === Infinity ? 0 : held.end - held.start;
      return { type, start: held.start, length, procId: 0, clientId: "" };
    });
  }

  /** Unlocks the parts of the range that no other owner holds. */
  #release(range: Lock): void {
    this.#held.release(FILE, range);
    for (const gap of gapsIn(range, this.#held.on(FILE))) setLock(this.handle.fd, LockType.UNLOCK, gap);
  }

  /** `unlock` becomes a write lock, which every lock is in the way of. */
  #lockOf({ type, start, length, procId, clientId }: LockRequest): Lock {
    const owner = { session: this, procId, clientId };
    const end = start + (length || Infinity);
    return { type: type === "read" ? LockType.READ : LockType.WRITE, start, end, owner, through: this };
  }
}
