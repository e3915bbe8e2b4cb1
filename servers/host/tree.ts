import { Errno, NineError, pathOfBytes } from "../../9p/interface/mod.ts";
import type { Attr, Principals, Qid } from "../../9p/mod.ts";
import { resolvePath } from "../../os/mod.ts";
import { AT, c, errno, failure, OPEN, PATH_MAX } from "../../os/libc/mod.ts";
import { Descriptors, descriptorsMax, openErrno, stale } from "./descriptors.ts";
import type { Handle } from "./handle.ts";
import { type Inodes, machineInodes } from "./inodes/inode.ts";
import { component, digits, DOT, path, procfd } from "./libc/cstring.ts";
import { stat, statAt, statFd } from "./libc/statx.ts";
import { Listings } from "./operations/listing.ts";
import { Dentries, type Dentry } from "./dentry.ts";
import type { OwnMounts } from "./mounts/own_mounts.ts";
import type { Watches } from "./watches.ts";
import { Windows } from "./windows.ts";

export interface HostOptions {
  /** The table between user and group numbers of the machine and principals. */
  readonly principals: Principals;
  /** Mounts that must not be touched. Without it a node must not mount its own tree in a folder that it serves. */
  readonly ownMounts?: OwnMounts;
  /** The node's data directory. If it is below the served folder, only the owner may walk to it. */
  readonly home?: string;
  /** Called for each name that is left out of a listing because it takes more than 255 bytes as text. */
  readonly onHidden?: (directory: string) => void;
  /** Bound on O_PATH descriptors kept for dentries; a quarter of RLIMIT_NOFILE, at most 4096. */
  readonly descriptorsMax?: number;
  /** False keeps unused descriptors up to that bound: the first timer would slow the start of a command. */
  readonly closesIdle?: boolean;
  /** Bound on dentries that nobody holds but that can be found again without asking; 16,384. */
  readonly placesMax?: number;
  /** Bound on entries of all cached directory listings together; 200,000. */
  readonly listedMax?: number;
  /** Bound on watched directories; a quarter of fs.inotify.max_user_watches. */
  readonly watchesMax?: number;
}

const folderPath = new Uint8Array(new ArrayBuffer(PATH_MAX));

/** The state of one served folder. */
export class HostTree {
  /** The folder, as given. */
  readonly folder: string;
  readonly principals: Principals;
  readonly onHidden: ((directory: string) => void) | undefined;
  readonly descriptors: Descriptors;
  readonly inodes: Inodes = machineInodes;
  readonly dentries: Dentries;
  readonly listings: Listings;
  readonly handles = new Set<Handle>();
  readonly windows = new Windows();
  readonly root: Dentry;
  /** Set while a client caches. */
  watches: Watches | undefined;
  readonly #ownMounts: OwnMounts | undefined;
  /** /proc/self/fd, where the name `N` opens anew exactly the inode that descriptor N stands for. */
  #proc: number;

  constructor(folder: string, options: HostOptions) {
    this.folder = folder.replace(/(?<=.)\/+$/, "");
    this.principals = options.principals;
    this.onHidden = options.onHidden;
    this.#ownMounts = options.ownMounts;
    this.descriptors = new Descriptors(this, options.descriptorsMax ?? descriptorsMax(), options.closesIdle);
    this.listings = new Listings(options.listedMax ?? 200_000);
    this.dentries = new Dentries(
      this.inodes,
      options.placesMax ?? 16_384,
      (dentry) => {
        this.descriptors.release(dentry);
        if (dentry.counted && dentry.inode.places === 1) this.watches?.remove(dentry.inode);
      },
    );
    const fd = this.descriptors.openFolder();
    this.root = this.dentries.addRoot(this.inodes.intern(fd, DOT));
    this.root.fd = fd;
    this.#ownMounts?.add(this.#realFolder());
    this.#proc = c.openat(AT.FDCWD, path("/proc/self/fd"), OPEN.PATH | OPEN.DIRECTORY | OPEN.CLOEXEC, 0);
    if (this.#proc < 0) throw failure(errno(), "Open /proc/self/fd, which serving a folder needs");
  }

  /** Where the dentry is on the machine, for messages. */
  pathOf(dentry: Dentry, name?: string): string {
    const names = `${dentry.isRoot ? "" : dentry.path}${name === undefined ? "" : `/${name}`}`;
    return this.folder === "/" && names !== "" ? names : this.folder + names;
  }

  /** Why a name in the directory must not be looked at; undefined where it may. */
  problemAt(dir: Dentry, name: string): NineError | undefined {
    if (this.#ownMounts === undefined || this.#ownMounts.isEmpty) return undefined;
    return this.#ownMounts.problem(
      `${this.#realFolder().replace(/^\/$/, "")}${dir.isRoot ? "" : dir.path}/${name}`,
    );
  }

  /** Whether the node's own tree is mounted on the folder, or above it: then what is below the mount is served. */
  isCovered(): boolean {
    if (this.#ownMounts === undefined || this.#ownMounts.isEmpty) return false;
    return this.#ownMounts.covers(resolvePath(this.folder)) || this.#ownMounts.covers(this.#realFolder());
  }

  /** Another folder has taken the path of the one that was served. `stat` shows it, and the root has its descriptor. */
  replaced(): void {
    this.dentries.replaceRoot(this.root, this.inodes.intern(this.root.fd, DOT));
    this.#ownMounts?.add(this.#realFolder());
  }

  #realFolder(): string {
    const size = c.readlinkat(AT.FDCWD, procfd(this.root.fd), folderPath, folderPath.length);
    return (size < 0 ? undefined : pathOfBytes(folderPath.subarray(0, size))) ?? resolvePath(this.folder);
  }

  /** A descriptor of the directory, for names in it. */
  directory(dentry: Dentry): number {
    if (!dentry.inode.isDir) throw new NineError("ENOTDIR", `${this.pathOf(dentry)} is not a directory`);
    return this.descriptors.of(dentry);
  }

  /** Makes `stat` show the dentry's file. */
  look(dentry: Dentry, handle?: Handle): void {
    const fd = handle !== undefined && handle.fd >= 0 ? handle.fd : this.descriptors.ready(dentry);
    if (fd >= 0) {
      if (!statFd(fd)) throw failure(errno(), `Look at ${this.pathOf(dentry)}`);
    } else if (dentry.removed || dentry.isRoot) {
      statFd(this.descriptors.of(dentry));
    } else this.lookByName(dentry);
    dentry.inode.observe();
  }

  /**
   * Makes `stat` show what the dentry's name leads to, which is the dentry's file, else ESTALE. Returns the directory's
   * descriptor. A look by name takes 0.35 µs, one by descriptor 0.21, opening one 1.1: none is opened to look.
   */
  lookByName(dentry: Dentry): number {
    if (dentry.removed) throw new NineError("ENOENT", `${this.pathOf(dentry)} has been removed`);
    const dirfd = this.descriptors.of(dentry.parent);
    const problem = this.problemAt(dentry.parent, dentry.name);
    if (problem) throw problem;
    if (!statAt(dirfd, component(dentry.name))) {
      const number = errno();
      if (number === Errno.ENOENT) throw stale(dentry);
      throw failure(number, `Look at ${this.pathOf(dentry)}`);
    }
    if (!dentry.inode.isLastStat()) throw stale(dentry);
    return dirfd;
  }

  /** Opens exactly the inode that `fd` stands for, which is no symlink. Returns -1 with `openErrno()` set. */
  reopen(fd: number, flags: number): number {
    return this.descriptors.openat(this.#proc, digits(fd), flags & ~OPEN.NOFOLLOW, 0);
  }

  /** fchmod(2) for an O_PATH descriptor. */
  chmod(fd: number, mode: number): boolean {
    return c.fchmodat(this.#proc, digits(fd), mode, 0) === 0;
  }

  /** utimensat(2) for an O_PATH descriptor. With AT_EMPTY_PATH it needs Linux 5.8. */
  utimens(fd: number, times: Uint8Array<ArrayBuffer>): boolean {
    return c.utimensat(this.#proc, digits(fd), times, 0) === 0;
  }

  /** linkat(2) from an O_PATH descriptor. */
  link(fd: number, dirfd: number, name: string): boolean {
    return c.linkat(this.#proc, digits(fd, 1), dirfd, component(name), AT.SYMLINK_FOLLOW) === 0;
  }

  /** A new descriptor for calls that need an open file, like fsync(2). The caller closes it. */
  openAnew(dentry: Dentry, flags: number): number {
    const fd = this.reopen(this.descriptors.of(dentry), flags | OPEN.NONBLOCK | OPEN.NOCTTY);
    if (fd < 0) throw failure(openErrno(), `Open ${this.pathOf(dentry)}`);
    return fd;
  }

  /** The attributes from the last stat, with that qid. */
  attr(qid: Qid): Attr {
    return {
      qid,
      mode: stat.mode,
      uid: this.principals.user(stat.uid),
      gid: this.principals.group(stat.gid),
      nlink: stat.nlink,
      rdev: stat.rdev,
      size: stat.size,
      blksize: stat.blksize,
      blocks: stat.blocks,
      atimeSec: stat.atimeSec,
      atimeNsec: stat.atimeNsec,
      mtimeSec: stat.mtimeSec,
      mtimeNsec: stat.mtimeNsec,
      ctimeSec: stat.ctimeSec,
      ctimeNsec: stat.ctimeNsec,
      btimeSec: stat.btimeSec,
      btimeNsec: stat.btimeNsec,
    };
  }

  stopWatching(): void {
    this.watches?.close();
    this.watches = undefined;
  }

  close(): void {
    this.stopWatching();
    for (const handle of this.handles) {
      c.close(handle.fd);
      handle.fd = -1;
    }
    this.handles.clear();
    this.dentries.forgetIdle();
    this.descriptors.closeAll(this.root);
    if (this.#proc < 0) return;
    this.inodes.unuse(this.root.inode);
    c.close(this.#proc);
    this.#proc = -1;
  }
}
