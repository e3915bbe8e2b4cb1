import { Errno, NineError } from "../../9p/interface/mod.ts";
import type { User } from "../../9p/mod.ts";
import { resolvePath } from "../../os/mod.ts";
import { AT, c, errno, F_DUPFD_CLOEXEC, failure, OPEN, RLIMIT_NOFILE } from "../../os/libc/mod.ts";
import { closeApart } from "./last_close.ts";
import { component, path } from "./libc/cstring.ts";
import { stat, statAt, statFd } from "./libc/statx.ts";
import type { Dentry } from "./dentry.ts";
import { unmountedDisk } from "./mounts/mount_table.ts";

/** For how long a descriptor is used without looking whether its name still leads to it. */
const TRUST_MS = 1000;
/** A descriptor unused for this long is closed, so that deleted files give their space back. */
const IDLE_MS = 4000;
const SWEEP_MS = 1000;
const PARENT = Uint8Array.of(0x2e, 0x2e, 0);

/** The part of `Tree` that is needed to find dentries. */
interface Served {
  readonly folder: string;
  isCovered(): boolean;
  replaced(): void;
  problemAt(dir: Dentry, name: string): NineError | undefined;
}

/**
 * The O_PATH descriptors of dentries: found from the root one component at a time, so that neither `..` nor a symlink nor
 * a race leads elsewhere, and each step ends at the inode that the dentry had, or in ESTALE. They are kept in a bounded
 * cache, asked again for their name after a second, and closed after some seconds without use.
 *
 * The root is found by the folder's path, through symlinks, and is whatever folder is there now: one that a deploy has put
 * in its place, or a disk that was mounted on it. The exception is the empty folder that an unmounted disk leaves.
 */
export class Descriptors {
  readonly #tree: Served;
  /** The folder's absolute path, as a C string. */
  readonly #path: Uint8Array<ArrayBuffer>;
  readonly #sizeMax: number;
  readonly #limit = descriptorLimit();
  readonly #reserve = Math.min(this.#limit / 2, Math.max(32, Math.floor(this.#limit / 16)));
  readonly #cached = new Set<Dentry>();
  /** Of removed dentries, outside the bound: they cannot be found again. With the blocks that another thread is to free, or 0. */
  readonly #pinned = new Map<Dentry, number>();
  #operation = 0;
  #sweep: ReturnType<typeof setInterval> | undefined;
  #closed = false;
  #wasMountPoint = false;

  constructor(tree: Served, sizeMax: number, readonly closesIdle = true) {
    this.#tree = tree;
    const shared = path(resolvePath(tree.folder));
    this.#path = shared.slice(0, shared.indexOf(0) + 1);
    this.#sizeMax = sizeMax;
  }

  /** How many are open. */
  get size(): number {
    return this.#cached.size + this.#pinned.size;
  }

  /** Starts an operation: descriptors got from now on are not closed before the next one starts. */
  begin(): void {
    this.#operation++;
  }

  /** The dentry's descriptor, or -1 if there is none that can be trusted without asking the system. */
  ready(dentry: Dentry): number {
    if (dentry.fd < 0) return -1;
    const now = Date.now();
    if (!isTrusted(dentry, now)) return -1;
    dentry.usedMs = now;
    dentry.usedIn = this.#operation;
    return dentry.fd;
  }

  /** A descriptor that stands for the dentry's inode, valid until the operation ends. */
  of(dentry: Dentry): number {
    const ready = this.ready(dentry);
    return ready >= 0 ? ready : this.#find(dentry);
  }

  /** Keeps the descriptor open until `release`, because this server is about to unlink the dentry. */
  pin(dentry: Dentry, blocksApart: number): void {
    this.#cached.delete(dentry);
    this.#pinned.set(dentry, blocksApart);
  }

  /** Closes the dentry's descriptor, if it has one. */
  release(dentry: Dentry): void {
    if (dentry.fd < 0 || dentry.isRoot) return;
    const blocks = this.#pinned.get(dentry);
    // A high number means that few descriptors are left.
    if (blocks && !this.#closed && dentry.fd < this.#limit / 4) closeApart(dentry.fd, blocks);
    else c.close(dentry.fd);
    dentry.fd = -1;
    this.#cached.delete(dentry);
    this.#pinned.delete(dentry);
  }

  /** openat(2); if there are no descriptors left, once more after closing cached ones. */
  openat(dirfd: number, name: Uint8Array<ArrayBuffer>, flags: number, mode: number): number {
    for (let relieved = false;;) {
      const fd = c.openat(dirfd, name, flags | OPEN.CLOEXEC, mode);
      if (fd >= 0) return fd;
      const number = errno();
      if (number === Errno.EINTR) continue;
      if (relieved || (number !== Errno.EMFILE && number !== Errno.ENFILE) || !this.#relieve()) {
        errnoOfOpen = number;
        return -1;
      }
      relieved = true;
    }
  }

  /**
   * Files that clients open leave some descriptors to the node, for new clients and for finding files; the owner may
   * have half of those. The kernel gives the lowest that is free, so the number says how many are left. Returns the
   * file's descriptor from now on, or throws EMFILE, with `fd` still open.
   */
  lower(fd: number, user: User): number {
    const end = this.#limit - (user.standing === "owner" ? this.#reserve / 2 : this.#reserve);
    if (fd < end) return fd;
    this.#relieve();
    const lower = c.fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (lower >= 0) c.close(lower < end ? fd : lower);
    if (lower >= 0 && lower < end) return lower;
    throw new NineError(
      "EMFILE",
      `Descriptor ${fd} of ${this.#limit}: those from ${end} on are reserved, close some files`,
    );
  }

  /** Opens the served folder itself. `stat` then shows it. */
  openFolder(): number {
    if (this.#closed) throw new NineError("EIO", `The server of ${this.#tree.folder} has been closed`);
    const fd = this.openat(AT.FDCWD, this.#path, OPEN.PATH | OPEN.DIRECTORY, 0);
    if (fd < 0) throw failure(openErrno(), `Serve the folder ${this.#tree.folder}`);
    try {
      const deviceAbove = statAt(fd, PARENT) ? stat.dev : undefined;
      if (!statFd(fd)) throw failure(errno(), `Look at the folder ${this.#tree.folder}`);
      const isMountPoint = deviceAbove !== undefined && deviceAbove !== stat.dev;
      if (this.#wasMountPoint && !isMountPoint && isEmpty(this.#tree.folder)) {
        throw unmountedDisk(this.#tree.folder);
      }
      this.#wasMountPoint = isMountPoint;
      return fd;
    } catch (thrown) {
      c.close(fd);
      throw thrown;
    }
  }

  closeAll(root: Dentry): void {
    this.#closed = true;
    if (root.fd >= 0) c.close(root.fd);
    root.fd = -1;
    for (const dentry of [...this.#cached, ...this.#pinned.keys()]) this.release(dentry);
    this.#rest();
  }

  #find(dentry: Dentry): number {
    const now = Date.now();
    const below: Dentry[] = [];
    let at = dentry;
    while (!isTrusted(at, now)) {
      if (at.isRoot) {
        this.#follow(at, now);
        break;
      }
      if (at.removed) throw new NineError("ESTALE", `${at.path} was removed, and nothing has it open`);
      below.push(at);
      at = at.parent;
    }
    let usedBefore = at.usedIn;
    this.#use(at, now);
    for (let next = below.pop(); next !== undefined; next = below.pop()) {
      const usedNext = next.usedIn;
      // Marked as used first, so that an eviction does not close the descriptor that was just opened.
      this.#use(next, now);
      this.#step(at.fd, next, now);
      // From here on only `next` is needed, unless the operation had `at` before: a path may be longer than the cache.
      at.usedIn = usedBefore;
      at = next;
      usedBefore = usedNext;
    }
    return dentry.fd;
  }

  #follow(root: Dentry, now: number): void {
    // An operation goes on in the folder in which it began.
    if (root.fd >= 0 && (root.usedIn === this.#operation || this.#tree.isCovered())) return;
    // Closed first, so that a disk that was unmounted lazily is let go even while nothing takes its place.
    if (root.fd >= 0 && this.#wasMountPoint) {
      c.close(root.fd);
      root.fd = -1;
    }
    const fd = this.openFolder();
    if (root.fd >= 0) c.close(root.fd);
    root.fd = fd;
    root.checkedMs = now;
    if (!root.inode.isLastStat()) this.#tree.replaced();
  }

  #step(parentFd: number, dentry: Dentry, now: number): void {
    const problem = this.#tree.problemAt(dentry.parent, dentry.name);
    if (problem) throw problem;
    const name = component(dentry.name);
    if (dentry.fd >= 0) {
      if (statAt(parentFd, name) && dentry.inode.isLastStat()) {
        dentry.checkedMs = now;
        return;
      }
      const number = errno();
      this.release(dentry);
      throw number === Errno.EACCES ? failure(number, `Look at ${dentry.path}`) : stale(dentry);
    }
    const fd = this.openat(parentFd, name, OPEN.PATH | OPEN.NOFOLLOW, 0);
    if (fd < 0) {
      const number = openErrno();
      throw number === Errno.ENOENT ? stale(dentry) : failure(number, `Find ${dentry.path}`);
    }
    if (!statFd(fd) || !dentry.inode.isLastStat()) {
      c.close(fd);
      throw stale(dentry);
    }
    dentry.fd = fd;
    dentry.checkedMs = dentry.queuedMs = now;
    this.#cached.add(dentry);
    // Where files leave none below it, the cache must not fill the reserve.
    if (fd >= this.#limit - this.#reserve / 2) this.#relieve();
    else if (this.#cached.size > this.#sizeMax) this.#evict();
    if (this.closesIdle) this.#sweep ??= this.#startSweep();
  }

  #use(dentry: Dentry, now: number): void {
    dentry.usedMs = now;
    dentry.usedIn = this.#operation;
  }

  /** Closes one descriptor: the oldest that has not been used since it was queued, as in the clock algorithm. */
  #evict(): void {
    for (const dentry of this.#cached) {
      if (dentry.usedIn === this.#operation) continue;
      if (dentry.usedMs <= dentry.queuedMs) return this.release(dentry);
      dentry.queuedMs = dentry.usedMs;
      this.#cached.delete(dentry);
      this.#cached.add(dentry);
    }
  }

  #relieve(): boolean {
    const before = this.#cached.size;
    for (const dentry of [...this.#cached]) if (dentry.usedIn !== this.#operation) this.release(dentry);
    return this.#cached.size < before;
  }

  #startSweep(): ReturnType<typeof setInterval> {
    return setInterval(() => {
      const now = Date.now();
      // A clock that was set back must not keep the disk from being unmounted.
      for (const dentry of [...this.#cached]) {
        if (Math.abs(now - dentry.usedMs) > IDLE_MS) this.release(dentry);
      }
      if (this.#cached.size === 0) this.#rest();
    }, SWEEP_MS).unref();
  }

  #rest(): void {
    if (this.#sweep !== undefined) clearInterval(this.#sweep);
    this.#sweep = undefined;
  }
}

function isEmpty(folder: string): boolean {
  return Deno.readDirSync(folder).next().done === true;
}

function isTrusted(dentry: Dentry, now: number): boolean {
  if (dentry.fd < 0) return false;
  const age = now - dentry.checkedMs;
  return (age >= 0 && age < TRUST_MS) || dentry.removed;
}

let errnoOfOpen = 0;

/** Why the last `openat` of any Descriptors failed: closing others in between loses libc's errno. */
export function openErrno(): number {
  return errnoOfOpen;
}

/** The error for a dentry whose name no longer leads to its file. */
export function stale(dentry: Dentry): NineError {
  return new NineError(
    "ESTALE",
    `${dentry.path} was replaced, moved or removed by another program; walk to it again`,
  );
}

/** The bound for a cache: a quarter of what the process may open, at most 4096. */
export function descriptorsMax(): number {
  return Math.max(8, Math.min(4096, Math.floor(descriptorLimit() / 4)));
}

/** How many descriptors the process may have. */
function descriptorLimit(): number {
  const rlimit = new BigUint64Array(2);
  return c.getrlimit(RLIMIT_NOFILE, new Uint8Array(rlimit.buffer)) < 0 ? 1024 : Number(rlimit[0]);
}
