import { S } from "../../../../9p/qid.ts";
import { Errno, NineError } from "../../../../os/mod.ts";
import { c, errno, failure, UTIME_OMIT, XATTR_LIST_MAX } from "../../../../os/libc/mod.ts";
import { attribute, procfd, stat, statFd } from "../../../../servers/host/libc/mod.ts";
import { fileClosed, fileOpened } from "../../../../lib/supervisor/mod.ts";
import { BLOCK_BYTES, changedMeanwhile, copiedBits, kindOf, parseTime } from "../entry.ts";
import type { Attributes, Entry, Xattrs } from "../types.ts";
import { unnoticed } from "./read_watches.ts";
import { hasLocalOpener, hasLocalWriter } from "./local_writers.ts";
import { ACCESS_ACL, modeWithoutAcl } from "../../../../lib/rights/mod.ts";
import { isCoarse, settleMs } from "../../../../lib/time/racy_times.ts";
import { isOnNetwork, setLease, type Use, useOf } from "../../../../os/libc/file_use.ts";

const scratch = new Uint8Array(new ArrayBuffer(XATTR_LIST_MAX));
const times = new BigInt64Array(new ArrayBuffer(32));
const offsets = [0, 1].map(() => new BigInt64Array(new ArrayBuffer(8)));
const decoder = new TextDecoder();

/** An open regular file or directory. */
export class LocalFile implements Disposable {
  /** As it was at the open. */
  readonly entry: Entry;
  readonly owner: { readonly uid: number; readonly gid: number };

  constructor(readonly fd: number, readonly path: string) {
    try {
      this.entry = this.stat();
      this.owner = { uid: stat.uid, gid: stat.gid };
    } catch (thrown) {
      closeFd(fd);
      throw thrown;
    }
  }

  stat(): Entry {
    if (!statFd(this.fd)) throw failure(errno(), `Look at ${this.path}`);
    return lastEntry();
  }

  /** One block of a file of this size, in a buffer of its own. Throws ESTALE if the file is shorter. */
  readBlock(block: number, size: number, into?: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
    const start = block * BLOCK_BYTES;
    const length = Math.min(BLOCK_BYTES, size - start);
    return this.readAt(start, into?.subarray(0, length) ?? new Uint8Array(length));
  }

  /** Fills `bytes`, or throws ESTALE. */
  readAt(start: number, bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
    return unnoticed(this.fd, this.entry.id, () => this.#readAt(start, bytes));
  }

  #readAt(start: number, bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
    const { length } = bytes;
    for (let done = 0; done < length;) {
      const count = c.pread(this.fd, done === 0 ? bytes : bytes.subarray(done), length - done, start + done);
      if (count < 0) throw failure(errno(), `Read ${this.path}`);
      if (count === 0) throw changedMeanwhile(this.path);
      done += count;
    }
    return bytes;
  }

  writeBlock(block: number, bytes: Uint8Array): void {
    this.writeAt(block * BLOCK_BYTES, bytes);
  }

  writeAt(start: number, bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length;) {
      const rest = (done === 0 ? bytes : bytes.subarray(done)) as Uint8Array<ArrayBuffer>;
      const count = c.pwrite(this.fd, rest, rest.length, start + done);
      if (count < 0) throw failure(errno(), "Write");
      done += count;
    }
  }

  /** Copies inside the kernel, which shares the blocks (a reflink) on Btrfs, XFS and ZFS. False if it cannot. */
  copyFrom(source: LocalFile, start: number, length: number): boolean {
    offsets[0][0] = offsets[1][0] = BigInt(start);
    for (let left = length; left > 0;) {
      const copy = () => c.copy_file_range(source.fd, offsets[0], this.fd, offsets[1], left, 0);
      const count = unnoticed(source.fd, source.entry.id, copy);
      if (count <= 0) return false;
      left -= count;
    }
    return true;
  }

  /** Starts writing a range to the disk, so that the final sync has little left to do. */
  startWriteback(start: number, length: number): void {
    const SYNC_FILE_RANGE_WRITE = 2;
    c.sync_file_range(this.fd, start, length, SYNC_FILE_RANGE_WRITE);
  }

  truncate(size: number): void {
    if (c.ftruncate(this.fd, size) !== 0) throw failure(errno(), "Write");
  }

  /** Whether any program has the file open or mapped for writing. False where leases are not allowed. */
  isOpenForWriting(): boolean {
    if (setLease(this.fd, "read")) {
      setLease(this.fd, "none");
      return false;
    }
    const isBusy = errno() === Errno.EAGAIN;
    return isOnNetwork(this.fd) ? hasLocalWriter(this.fd) : isBusy;
  }

  /** Until the result is disposed of, an open for writing waits. Does nothing where no lease is to be had. */
  keepWritersOut(): Disposable {
    const isLeased = setLease(this.fd, "read");
    return { [Symbol.dispose]: () => void (isLeased && setLease(this.fd, "none")) };
  }

  /** Whether any program has the file open, even if only for reading. */
  use(): Use {
    const use = useOf(this.fd);
    return use === "unknown" && hasLocalOpener(this.fd) ? "open" : use;
  }

  /** The `user.*` attributes, and if the file has an ACL, the mode that gives nobody more access without it. */
  syncedAttributes(): { xattrs: Xattrs; modeWithoutAcl?: number } {
    const names = this.#xattrNames();
    const xattrs = names.filter(isSynced).flatMap((name) => {
      const value = this.#xattr(name);
      return value ? [[name, value] as const] : [];
    });
    const acl = names.includes(ACCESS_ACL) ? this.#xattr(ACCESS_ACL) : undefined;
    return acl ? { xattrs, modeWithoutAcl: modeWithoutAcl(this.stat().mode, acl) } : { xattrs };
  }

  #xattr(name: string): Uint8Array | undefined {
    const length = c.fgetxattr(this.fd, attribute(name), scratch, scratch.length);
    if (length < 0 && errno() !== Errno.ENODATA) throw failure(errno(), `Read ${name} of ${this.path}`);
    return length < 0 ? undefined : scratch.slice(0, length);
  }

  #xattrNames(): string[] {
    const length = c.flistxattr(this.fd, scratch, scratch.length);
    if (length < 0 && errno() !== Errno.EOPNOTSUPP) {
      throw failure(errno(), `List the attributes of ${this.path}`);
    }
    if (length <= 0) return [];
    return decoder.decode(scratch.subarray(0, length)).split("\0").sort();
  }

  /**
   * Leaves out what the file system cannot hold. The engine records the result, so nothing is lost elsewhere.
   * Returns false if the node is not permitted to set the mode.
   */
  setAttributes({ mode, mtime, xattrs }: Attributes): boolean {
    this.stat();
    const before = stat.mode;
    if (xattrs !== undefined) {
      if (!(before & 0o200)) c.fchmod(this.fd, before & 0o7777 | 0o200);
      const wanted = new Map(xattrs);
      for (const name of this.#xattrNames().filter(isSynced)) {
        if (!wanted.has(name)) c.removexattr(procfd(this.fd), attribute(name));
      }
      for (const [name, value] of xattrs) {
        c.setxattr(procfd(this.fd), attribute(name), value as Uint8Array<ArrayBuffer>, value.length, 0);
      }
      if (!(before & 0o200)) c.fchmod(this.fd, before & 0o7777);
    }
    const inherited = (before & S.IFMT) === S.IFDIR ? before & S.ISGID : 0;
    const isRefused = mode !== undefined &&
      c.fchmod(this.fd, copiedBits(before & S.IFMT | mode) | inherited) !== 0 && errno() === Errno.EPERM;
    if (mtime !== undefined) unnoticed(this.fd, this.entry.id, () => c.futimens(this.fd, timesOf(mtime)));
    return !isRefused;
  }

  [Symbol.dispose](): void {
    closeFd(this.fd);
  }
}

function isSynced(xattr: string): boolean {
  return xattr.startsWith("user.") && !xattr.includes("\ufffd");
}

export function openForWriting(): NineError {
  return new NineError("ETXTBSY", "A program has it open for writing: the change waits until it is closed");
}

/** The entry of the last stat. */
export function lastEntry(): Entry {
  const { size, nlink } = stat;
  const kind = kindOf(stat.mode);
  const mode = copiedBits(stat.mode);
  const mtime = `${stat.mtimeSec}.${stat.mtimeNsec}`;
  // Inode numbers are used again at once.
  const id = `${stat.inoLow}.${stat.inoHigh}.${stat.btimeNsec}`;
  return {
    kind,
    id,
    stamp: `${id} ${size} ${mode} ${mtime} ${stat.ctimeSec}.${stat.ctimeNsec}`,
    size,
    mode,
    mtime,
    nlink,
  };
}

/**
 * For how many more milliseconds a write could leave the file's stamp as it is. A write sets the mtime to the present, so the
 * ctime only tells how fine the file system's times are: a file that has just arrived with an old mtime is not racy.
 */
export function racyMs({ mtime, stamp }: Entry, nowMs = Date.now()): number {
  const { sec, nsec } = parseTime(mtime);
  const ctime = parseTime(ctimeOf({ stamp }));
  return settleMs({ mtimeSec: sec, mtimeNsec: nsec, ctimeSec: 0, ctimeNsec: ctime.nsec }, nowMs);
}

/**
 * Like `racyMs`, but also for a write after which the program puts the old mtime back. Only the ctime shows that. Where ticks
 * last seconds, it is not worth the wait.
 */
export function racyChangeMs(entry: Entry, nowMs: number = Date.now()): number {
  const { sec, nsec } = parseTime(ctimeOf(entry));
  const times = { mtimeSec: 0, mtimeNsec: 0, ctimeSec: sec, ctimeNsec: nsec };
  return Math.max(racyMs(entry, nowMs), isCoarse(times) ? 0 : settleMs(times, nowMs));
}

/** `SECONDS.NANOSECONDS`, or empty for an empty stamp. */
export function ctimeOf({ stamp }: Pick<Entry, "stamp">): string {
  return stamp.slice(stamp.lastIndexOf(" ") + 1);
}

/** The mode in a stamp, or 0 for an empty stamp. */
export function modeOf({ stamp }: Pick<Entry, "stamp">): number {
  return Number(stamp.split(" ")[2] ?? 0);
}

/** For utimensat(2). Valid until the next call. */
export function timesOf(mtime: string): BigInt64Array<ArrayBuffer> {
  const { sec, nsec } = parseTime(mtime);
  times.set([0n, BigInt(UTIME_OMIT), BigInt(sec), BigInt(nsec)]);
  return times;
}

/** Checks the result of an open, and lets the supervisor close it if the Worker dies. */
export function opened(fd: number, tried: string): number {
  if (fd < 0) throw failure(errno(), tried);
  fileOpened(fd);
  return fd;
}

export function closeFd(fd: number): void {
  fileClosed(fd);
  c.close(fd);
}
