import { FLOCK_OWNER, LockType, O } from "../../9p/interface/mod.ts";
import type { FileLocks, Lock, OutsideLocks, User } from "../../9p/mod.ts";
import { c, errno, F_DUPFD_CLOEXEC, failure, OPEN } from "../../os/libc/mod.ts";
import type { Dentry } from "./dentry.ts";
import type { Handle } from "./handle.ts";
import { kernelLocks } from "./kernel_locks.ts";
import { allowedType, conflictingLock, gapsIn, setFlock, setLock } from "./libc/locks.ts";
import type { HostTree } from "./tree.ts";

/** SQLite's UNIX_SHM_DMS: each program holds a read lock on this byte of the `-shm` while it has the database open. */
const WAL_MEMBERSHIP_BYTE = 128;
const WHOLE_FILE = { start: 0, end: Infinity };
/** Locks may not use the descriptors that are reserved for the owner. */
const ANY_USER: User = { name: "none", groups: new Set(), standing: "none" };

/** The locks of an open file in a served folder, which also hold against the programs of this machine. */
export function machineLocks(tree: HostTree, dentry: Dentry, handle: Handle): FileLocks | undefined {
  const direct = kernelLocks(handle);
  return direct && {
    lock: (lock, call) => direct.lock(lock, call),
    getlock: (lock, call) => direct.getlock(lock, call),
    outside: new MachineLocks(tree, handle, dentry.name.endsWith("-shm")),
  };
}

/**
 * Holds the locks of all clients through one open file, since the kernel would let two open files of the same owner
 * exclude each other. It is a duplicate of the first holder's descriptor, because that holder may close first.
 */
class MachineLocks implements OutsideLocks {
  /** -1 while nothing is held. */
  #duplicate = -1;
  /** Takes over the byte ranges if the duplicate's mode does not allow a lock's type. */
  #readWrite = -1;

  constructor(readonly tree: HostTree, readonly handle: Handle, readonly isWalIndex: boolean) {}

  take(lock: Lock, held: readonly Lock[]): boolean {
    if (this.#duplicate < 0) this.#duplicate = this.#kept(c.fcntl(this.handle.fd, F_DUPFD_CLOEXEC, 0));
    if (isFlock(lock)) {
      if (setFlock(this.#duplicate, lock.type === LockType.READ ? "read" : "write")) return true;
      // Linux drops a shared lock when it refuses the exclusive one.
      if (held.some(isFlock)) setFlock(this.#duplicate, "read");
      return false;
    }
    // The programs of a database in WAL mode share this file by a mapping, which no mount takes part in.
    const isMembership = this.isWalIndex && lock.start === WAL_MEMBERSHIP_BYTE && lock.end === lock.start + 1;
    const type = this.#allow(isMembership ? LockType.WRITE : lock.type, held);
    return setLock(this.#rangeFd, type, lock);
  }

  keepOnly(locks: readonly Lock[]): void {
    if (this.#duplicate < 0) return;
    try {
      // Closing is not enough, since the first holder may still have the file open.
      if (!locks.some(isFlock)) setFlock(this.#duplicate, "unlock");
      for (const gap of gapsIn(WHOLE_FILE, rangeLocks(locks))) setLock(this.#rangeFd, LockType.UNLOCK, gap);
    } catch {
      // The caller is closing a file, which must go on. The locks end with the descriptors.
    }
    if (locks.length > 0) return;
    c.close(this.#duplicate);
    if (this.#readWrite >= 0) c.close(this.#readWrite);
    this.#duplicate = this.#readWrite = -1;
  }

  conflict(lock: Lock): Lock | undefined {
    const fd = this.#duplicate < 0 ? this.handle.fd : this.#rangeFd;
    const held = isFlock(lock) ? this.#conflictingFlock(fd, lock) : conflictingLock(fd, lock);
    const clientId = isFlock(lock) ? "flock " : "";
    return held && { ...held, owner: { session: this, procId: 0, clientId }, through: this };
  }

  /** flock(2) cannot be asked, so this takes the lock for a moment, through an open file of its own. */
  #conflictingFlock(fd: number, { type }: Lock): Pick<Lock, "type" | "start" | "end"> | undefined {
    const probe = this.tree.reopen(fd, this.handle.flags & O.ACCMODE | OPEN.NONBLOCK | OPEN.CLOEXEC);
    if (probe < 0) throw failure(errno(), "Ask for the locks of a file");
    try {
      if (!setFlock(probe, "read")) return { ...WHOLE_FILE, type: LockType.WRITE };
      if (type === LockType.READ || setFlock(probe, "write")) return undefined;
      return { ...WHOLE_FILE, type: LockType.READ };
    } finally {
      c.close(probe);
    }
  }

  get #rangeFd(): number {
    return this.#readWrite < 0 ? this.#duplicate : this.#readWrite;
  }

  /** Reopens the file if its mode does not allow `type`. Returns the other type if that is not possible. */
  #allow(type: Lock["type"], held: readonly Lock[]): Lock["type"] {
    const allowed = allowedType(this.handle.flags, type);
    if (allowed === type || this.#readWrite >= 0) return type;
    const ranges = rangeLocks(held);
    // Write locks cannot move to another open file without a gap.
    if (allowed === LockType.WRITE && ranges.length > 0) return allowed;
    const fd = this.tree.reopen(this.#duplicate, O.RDWR | OPEN.NONBLOCK | OPEN.CLOEXEC);
    if (fd < 0) return allowed;
    this.#readWrite = this.#kept(fd);
    for (const range of ranges) setLock(this.#readWrite, LockType.READ, range);
    setLock(this.#duplicate, LockType.UNLOCK, WHOLE_FILE);
    return type;
  }

  #kept(fd: number): number {
    if (fd < 0) throw failure(errno(), "Keep a file open for its locks");
    try {
      return this.tree.descriptors.lower(fd, ANY_USER);
    } catch (thrown) {
      c.close(fd);
      throw thrown;
    }
  }
}

function isFlock({ owner }: Lock): boolean {
  return FLOCK_OWNER.test(owner.clientId);
}

function rangeLocks(locks: readonly Lock[]): Lock[] {
  return locks.filter((lock) => !isFlock(lock));
}
