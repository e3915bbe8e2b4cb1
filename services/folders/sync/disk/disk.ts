import { S } from "../../../../9p/qid.ts";
import { Errno, errnoOf, ignoreErrnoSync, NineError } from "../../../../os/mod.ts";
import {
  AT,
  c,
  DISK_MAGICS,
  errno,
  failure,
  KEEP_ID,
  OPEN,
  OVERLAYFS_SUPER_MAGIC,
  PATH_MAX,
  SEEK_SET,
  SYS,
  TMPFS_MAGIC,
  ZFS_SUPER_MAGIC,
} from "../../../../os/libc/mod.ts";
import {
  component,
  DIRENTS,
  eachDirent,
  EMPTY,
  path as cPath,
  stat,
  statAt,
  statFd,
} from "../../../../servers/host/libc/mod.ts";
import { pathOfBytes } from "../../../../9p/name_bytes.ts";
import { changedMeanwhile, childOf, split } from "../entry.ts";
import type { Attributes, Entry } from "../types.ts";
import { closeFd, lastEntry, LocalFile, opened, timesOf } from "./local_file.ts";
import { MountFinder } from "./mount_finder.ts";
import { serialOf } from "./serial_number.ts";
import { spaceOfOpen } from "../../../../os/libc/disk_space.ts";
import { NETWORK_MAGICS } from "../../../../os/libc/file_use.ts";

const LOCAL_MAGICS = [...DISK_MAGICS, ZFS_SUPER_MAGIC, TMPFS_MAGIC, OVERLAYFS_SUPER_MAGIC];
/** Also FUSE, 9P and Ceph: others may change files there without an inotify event. */
const SHARED_MAGICS = [...NETWORK_MAGICS, 0x65735546, 0x01021997, 0x00c36400];
/** FAT and exFAT. */
const FAT_MAGICS = [0x4d44, 0x2011bab0];
const EXT4_MAGIC = 0xef53;
const POSIX_FADV_DONTNEED = 4;
const RESERVE_BYTES_MAX = 64 << 20;
/** A sync of the whole file system also waits for the writes of all other programs. */
const FSYNCS_MAX = 64;
const FSYNCS_AT_ONCE = 8;
const DIRECTORY = OPEN.RDONLY | OPEN.DIRECTORY | OPEN.CLOEXEC;

/** The errors for a name that was removed, or that is now a symlink or a socket. */
export const GONE = ["ENOENT", "ESTALE", "ELOOP", "ENXIO"] as const;

const statfs = new BigUint64Array(new ArrayBuffer(120));
const target = new Uint8Array(new ArrayBuffer(PATH_MAX));
const foldedListings = new WeakMap<ReadonlySet<string>, Set<string>>();

interface OpenDirectory {
  readonly path: string;
  readonly fd: number;
}

/**
 * A folder of the machine, for the length of one pass: an open folder could not be unmounted. Paths are relative to it.
 * Every directory is opened from its parent with O_NOFOLLOW, so no symlink and no mount leads out of it.
 */
export class Disk implements Disposable {
  /** The file system's type, and the directory's time of birth or else its inode number. It is one sign among several. */
  identity: string;
  readonly inode: number;
  readonly hasBirthTime: boolean;
  /** FAT, or FUSE on a block device: inode numbers and birth times last only as long as the mount, and repeat on other disks. */
  readonly isLikeFat: boolean;
  /** Whether the file system is known to store every name as it is given. */
  readonly keepsNames: boolean;
  readonly isShared: boolean;
  /** Whether every change of a file sets its ctime. Undefined where that depends on a server, as with FUSE. */
  readonly keepsChangeTimes: boolean | undefined;
  readonly #type: number;
  readonly #device: number;
  readonly #fsid: string | undefined;
  /** The root, and the directories that lead to the last one used. */
  readonly #open: OpenDirectory[];
  /** Only before Linux 5.8. */
  readonly #mounts: MountFinder | undefined;

  constructor(readonly root: string) {
    const fd = opened(c.open(cPath(root), DIRECTORY, 0), `Open ${root}`);
    this.#open = [{ path: "", fd }];
    if (c.fstatfs(fd, statfs) !== 0 || !statFd(fd)) {
      const error = failure(errno(), `Look at ${root}`);
      closeFd(fd);
      throw error;
    }
    if (stat.isMountRoot === undefined) this.#mounts = new MountFinder(fd);
    const type = this.#type = Number(statfs[0] & 0xffff_ffffn);
    this.keepsNames = LOCAL_MAGICS.includes(type);
    this.isShared = SHARED_MAGICS.includes(type);
    if (this.keepsNames || NETWORK_MAGICS.includes(type)) this.keepsChangeTimes = true;
    if (FAT_MAGICS.includes(type)) this.keepsChangeTimes = false;
    this.#device = stat.dev;
    // Only ext4 is sure to derive it from its UUID. Others use the device's number, which changes between boots.
    this.#fsid = type === EXT4_MAGIC ? statfs[7].toString(16) : undefined;
    this.inode = stat.inoLow;
    this.hasBirthTime = stat.btimeSec !== 0;
    this.isLikeFat = FAT_MAGICS.includes(type) || this.isShared && stat.dev >= 2 ** 32;
    this.identity = this.#lastIdentity();
  }

  #lastIdentity(): string {
    return `${this.#type} ${stat.btimeSec === 0 ? stat.inoLow : `${stat.btimeSec}.${stat.btimeNsec}`}`;
  }

  get isOverlay(): boolean {
    return this.#type === OVERLAYFS_SUPER_MAGIC;
  }

  /**
   * On overlayfs, a directory gets a new time of birth when the first change below it copies it to the upper layer. Afterwards,
   * that would look like a new container. So this causes the copy now, by a chown that changes nothing.
   */
  settleIdentity(): void {
    if (!this.isOverlay) return;
    const { fd } = this.#open[0];
    const isCopied = c.fchownat(fd, EMPTY, KEEP_ID, KEEP_ID, AT.EMPTY_PATH) === 0;
    if (isCopied && statFd(fd)) this.identity = this.#lastIdentity();
  }

  /** The number that the file system got when it was made, where that can be read. */
  serial(): string | undefined {
    return this.#fsid ??
      (this.isLikeFat ? serialOf(Math.floor(this.#device / 2 ** 32), this.#device % 2 ** 32) : undefined);
  }

  /** The descriptor is valid until another directory is used. Throws ESTALE if the path is no directory any more. */
  directory(path: string): number {
    const open = this.#open;
    for (let last = open.at(-1)!; !isAtOrBelow(path, last.path); last = open.at(-1)!) closeFd(open.pop()!.fd);
    for (let last = open.at(-1)!; last.path !== path; last = open.at(-1)!) {
      const [name] = path.slice(last.path && last.path.length + 1 || 0).split("/", 1);
      if (this.isMountAt(last.fd, name)) throw changedMeanwhile(path);
      const fd = c.openat(last.fd, component(name), DIRECTORY | OPEN.NOFOLLOW, 0);
      if (fd < 0 && [Errno.ENOENT, Errno.ENOTDIR, Errno.ELOOP].some((one) => one === errno())) {
        throw changedMeanwhile(path);
      }
      opened(fd, `Open ${path}`);
      if (!statFd(fd)) {
        const error = failure(errno(), `Look at ${path}`);
        closeFd(fd);
        throw error;
      }
      if (this.#isMount() || this.#mounts?.isOnOtherMount(fd)) {
        closeFd(fd);
        throw changedMeanwhile(path);
      }
      open.push({ path: childOf(last.path, name), fd });
    }
    return open.at(-1)!.fd;
  }

  /** Finds directories by their paths again, since a program may have moved them. */
  release(): void {
    while (this.#open.length > 1) closeFd(this.#open.pop()!.fd);
  }

  /** The names exactly as they are stored: a stat would also find `a` by `A` on some file systems. */
  list(dir: string, onUnnamed?: () => void): Set<string> {
    let fd = this.directory(dir);
    using stack = new DisposableStack();
    // On sshfs, a rewound directory reads as empty, and its cache then shows that to every program.
    if (this.keepsNames) c.lseek(fd, 0, SEEK_SET);
    else fd = stack.adopt(opened(c.openat(fd, cPath("."), DIRECTORY, 0), `List ${dir || "."}`), closeFd);
    const names = new Set<string>();
    for (;;) {
      const length = c.getdents64(SYS.getdents64, fd, DIRENTS, DIRENTS.length);
      if (length < 0) {
        throw errno() === Errno.ENOENT ? changedMeanwhile(dir) : failure(errno(), `List ${dir || "."}`);
      }
      if (length === 0) return names;
      eachDirent(length, ({ name }) => void (name === undefined ? onUnnamed?.() : names.add(name)));
    }
  }

  /** Throws ESTALE if a name that a listing lacks is there after all, so that a wrong listing deletes nothing. */
  checkGone(path: string, listed: ReadonlySet<string>): void {
    if (this.stat(path) === undefined) return;
    // After a rename from `a` to `A`, some file systems find the file by both names.
    const spellings = foldedListings.getOrInsertComputed(listed, () => new Set(listed.values().map(folded)));
    if (spellings.has(folded(split(path)[1]))) return;
    throw new NineError(
      "ESTALE",
      "It exists, but its directory does not list it. If that lasts, mount the file system again",
    );
  }

  /** Throws ESTALE if a share still lists a name that `stat` did not find. No flag bypasses the kernel's memory of a missing name. */
  checkUnlisted(path: string): void {
    const [dir, name] = split(path);
    if (!this.isShared || !this.list(dir).has(name)) return;
    throw new NineError("ESTALE", "The share lists it, but the cache of the mount does not have it yet");
  }

  /** FAT has no modes, and its drivers often show 0777. That must not let every user of another machine write. */
  modeToSend({ kind, mode }: Entry): number {
    return this.isLikeFat && kind !== "symlink" && (mode & 0o002) !== 0 ? mode & ~0o022 : mode;
  }

  /** On a share this asks the server, because the kernel's cache can hide an edit for minutes. `mayBeCached` saves that round trip. */
  stat(path: string, mayBeCached = false): Entry | undefined {
    const [dir, name] = split(path);
    // The name may be the mount point of a share that hangs, which would stop every folder. So its server is not asked.
    const isCached = statAt(this.directory(dir), component(name), AT.STATX_DONT_SYNC);
    // A local file system has nothing to sync, but the cache of any other may be out of date.
    const isFinal = this.keepsNames || isCached && this.#isMount();
    const flags = mayBeCached ? 0 : AT.STATX_FORCE_SYNC;
    if (!(isFinal ? isCached : statAt(this.directory(dir), component(name), flags))) {
      if (errno() === Errno.ENOENT) return undefined;
      throw failure(errno(), `Look at ${path}`);
    }
    const entry = lastEntry();
    const isMount = this.#isMount() || this.#mounts?.isMountPoint(this.directory(dir), name);
    return isMount ? { ...entry, kind: "mount" } : entry;
  }

  /** Like `stat`, for a path whose directory may be gone too. */
  find(path: string): Entry | undefined {
    try {
      return this.stat(path);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ESTALE) throw thrown;
    }
  }

  /** Call this before opening a name that may have become a mount point. The open would wait for a share that hangs. */
  isMountAt(directory: number, name: string): boolean {
    return statAt(directory, component(name), AT.STATX_DONT_SYNC) && this.#isMount();
  }

  /** Of the last stat. On overlayfs, regular files have the device of their layer. */
  #isMount(): boolean {
    return stat.isMountRoot || (stat.mode & S.IFMT) === S.IFDIR && stat.dev !== this.#device;
  }

  /** Opens a regular file or a directory for reading. */
  open(path: string): LocalFile {
    const [dir, name] = split(path);
    const flags = OPEN.RDONLY | OPEN.NOFOLLOW | OPEN.NONBLOCK | OPEN.NOCTTY | OPEN.CLOEXEC;
    const fd = opened(c.openat(this.directory(dir), component(name), flags, 0), `Open ${path}`);
    // With options such as `kernel_cache`, the kernel keeps the old contents of a file that was edited on the server.
    if (this.isShared && !this.isLikeFat && !NETWORK_MAGICS.includes(this.#type)) {
      c.posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    }
    return new LocalFile(fd, path);
  }

  isOpenForWriting(path: string): boolean {
    using file = this.open(path);
    return file.isOpenForWriting();
  }

  /** The start of a regular file, at most one block. */
  head(path: string, bytesMax: number): Uint8Array {
    using file = this.open(path);
    return file.readBlock(0, Math.min(file.entry.size, bytesMax));
  }

  /** Creates a regular file that only its owner can read. If it `mayExist`, an existing one is opened instead. */
  create(path: string, { mayExist = false } = {}): LocalFile {
    const flags = OPEN.RDWR | OPEN.CREAT | (mayExist ? OPEN.NOFOLLOW : OPEN.EXCL) | OPEN.CLOEXEC;
    const fd = this.change(path, "Create", (fd, name) => c.openat(fd, component(name), flags, 0o600));
    return new LocalFile(opened(fd, `Create ${path}`), path);
  }

  readlink(path: string): string {
    const [dir, name] = split(path);
    const length = c.readlinkat(this.directory(dir), component(name), target, target.length);
    if (length < 0) {
      throw errno() === Errno.EINVAL ? changedMeanwhile(path) : failure(errno(), `Read ${path}`);
    }
    const text = pathOfBytes(target.subarray(0, length));
    if (text === undefined) {
      throw new NineError("EILSEQ", "The symlink's target is not UTF-8, and too long to escape");
    }
    return text;
  }

  mkdir(path: string): void {
    this.change(path, "Create", (fd, name) => c.mkdirat(fd, component(name), 0o700));
  }

  symlink(path: string, target: string): void {
    this.change(path, "Create", (fd, name) => c.symlinkat(cPath(target, 1), fd, component(name)));
  }

  link(from: string, path: string): void {
    this.#between(from, path, "Link", (source, name, fd, to) => c.linkat(source, name, fd, to, 0));
  }

  /** Links to a file outside the folder, and returns whether that has worked. */
  linkOutside(file: string, path: string): boolean {
    const [dir, name] = split(path);
    const fd = this.directory(dir);
    return c.linkat(AT.FDCWD, cPath(file, 1), fd, component(name), 0) === 0;
  }

  /** `flags` are those of renameat2(2). */
  rename(from: string, path: string, flags: number): void {
    this.#between(
      from,
      path,
      "Rename to",
      (source, name, fd, to) => c.renameat2(SYS.renameat2, source, name, fd, to, flags),
    );
  }

  remove(path: string, isDirectory = false): void {
    this.change(
      path,
      "Remove",
      (fd, name) => c.unlinkat(fd, component(name), isDirectory ? AT.REMOVEDIR : 0),
    );
  }

  /** Throws ESTALE if the path leads to another file than `entry`. False if the file system has modes, but refuses this one. */
  setAttributes(path: string, entry: Entry, attributes: Attributes): boolean {
    if (entry.kind !== "symlink") {
      using file = this.open(path);
      if (file.entry.id !== entry.id) throw changedMeanwhile(path);
      const hasModes = this.keepsNames || NETWORK_MAGICS.includes(this.#type);
      return file.setAttributes(attributes) || !hasModes;
    }
    if (attributes.mtime !== undefined) {
      const [dir, name] = split(path);
      c.utimensat(this.directory(dir), component(name), timesOf(attributes.mtime), AT.SYMLINK_NOFOLLOW);
    }
    return true;
  }

  /** A node that runs as root gives a new name to the owner of its directory. */
  inheritOwner(path: string): void {
    if (c.geteuid() !== 0) return;
    const [dir, name] = split(path);
    const fd = this.directory(dir);
    if (statFd(fd) && stat.uid !== 0) {
      c.fchownat(fd, component(name), stat.uid, stat.gid, AT.SYMLINK_NOFOLLOW);
    }
  }

  /** The bytes that may be written. The end of the disk is left to the user's programs and to volumes. */
  room(reserves = 1): number {
    const { totalBytes, availableBytes } = spaceOfOpen(this.#open[0].fd, this.root);
    return totalBytes === 0
      ? Infinity
      : availableBytes - reserves * Math.min(RESERVE_BYTES_MAX, totalBytes / 20);
  }

  /** Makes these files and directories durable. For many, one sync of the file system costs less. */
  async sync(paths: ReadonlySet<string>): Promise<void> {
    const root = this.#open[0].fd;
    const failed = () => new NineError("EIO", `The disk of ${this.root} failed to write`);
    if (paths.size > FSYNCS_MAX && !this.isShared) {
      if (await c.syncfsInThread(root) !== 0) throw failed();
      // Before Linux 5.8, syncfs(2) reports no failed writes. fsync does, and has little left to write now.
      if (this.#mounts === undefined) return;
    }
    // Syncs that run together share the commits of the file system's journal.
    for (let rest = [...paths]; rest.length > 0; rest = rest.slice(FSYNCS_AT_ONCE)) {
      // All must have ended before a failure lets the caller close the root.
      const results = await Promise.allSettled(
        rest.slice(0, FSYNCS_AT_ONCE).map(async (path) => {
          // A program has moved or removed it, or it is not readable.
          using file = path === "" ? undefined : ignoreErrnoSync([...GONE, "EACCES"], () => this.open(path));
          const fd = file?.fd ?? root;
          if (await c.fsyncInThread(fd) === 0) return;
          if (file?.entry.kind === "file" || this.#canSyncDirectory(fd)) throw failed();
        }),
      );
      for (const result of results) {
        if (result.status === "rejected") throw result.reason;
      }
    }
  }

  /** Tells a failed sync from an unsupported one. The errno of another thread is lost, so this repeats the call. */
  #canSyncDirectory(fd: number): boolean {
    // Servers and FUSE drivers refuse with errors of their own choice.
    if (this.isShared) return false;
    return c.fsync(fd) === 0 || errno() !== Errno.EINVAL && errno() !== Errno.EROFS;
  }

  /** Makes a system call on a name. A read-only directory is writable for just that long. */
  change(path: string, verb: string, call: (fd: number, name: string) => number): number {
    const [dir, name] = split(path);
    const fd = this.directory(dir);
    let result = call(fd, name);
    let number = errno();
    if (result < 0 && number === Errno.EACCES && dir !== "" && statFd(fd) && !(stat.mode & 0o200)) {
      const mode = stat.mode & 0o7777;
      if (c.fchmod(fd, mode | 0o200) === 0) {
        result = call(fd, name);
        number = errno();
        c.fchmod(fd, mode);
      }
    }
    if (result < 0) throw failure(number, `${verb} ${path}`);
    return result;
  }

  #between(
    from: string,
    path: string,
    verb: string,
    call: (source: number, name: Uint8Array<ArrayBuffer>, fd: number, to: Uint8Array<ArrayBuffer>) => number,
  ): void {
    const [dir, name] = split(from);
    const isBeside = dir === split(path)[0];
    const source = isBeside
      ? undefined
      : opened(c.openat(this.directory(dir), cPath("."), DIRECTORY, 0), `Open ${dir}`);
    try {
      this.change(path, verb, (fd, to) => call(source ?? fd, component(name, 0), fd, component(to, 1)));
    } finally {
      if (source !== undefined) closeFd(source);
    }
  }

  [Symbol.dispose](): void {
    for (const { fd } of this.#open.splice(0)) closeFd(fd);
  }
}

/** Undefined if the step fails on the disk, for any reason. Only for steps that have a safe fallback. */
export function attempt<T>(step: () => T): T | undefined {
  try {
    return step();
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
  }
}

/** A name without the differences that some file systems ignore. */
function folded(name: string): string {
  return name.toLowerCase().toUpperCase().normalize().replace(/[. ]+$/, "");
}

function isAtOrBelow(path: string, dir: string): boolean {
  return dir === "" || path.startsWith(dir) && (path.length === dir.length || path[dir.length] === "/");
}
