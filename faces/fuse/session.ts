import { Errno, errnoOf, type FileServer, NineError, reasonOf, S } from "../../9p/mod.ts";
import { c } from "../../os/libc/mod.ts";
import { Borrowers } from "./borrowers.ts";
import { FileSystem, isGone, type Operation, type Operations, type Server, walkPath } from "./file_system.ts";
import { followInvalidations } from "./follow.ts";
import { Inodes } from "./inodes.ts";
import { DistantWatches } from "./inotify/distant_watches.ts";
import { Replay } from "./inotify/replay.ts";
import { abi, Capability, Fuse, IO_BYTES_MAX, MINOR_VERSION, Opcode } from "./kernel/abi.ts";
import { Device, type Receiver } from "./kernel/device.ts";
import type { Poller } from "./kernel/poller.ts";
import { type Reply, Request, UNINTERRUPTED } from "./kernel/request.ts";
import { stoppingOf } from "./kernel/signals.ts";
import { attributeOperations } from "./operations/attributes.ts";
import { directoryOperations } from "./operations/directories.ts";
import { fileOperations } from "./operations/files.ts";
import { lockOperations } from "./operations/locks.ts";
import { isGuest } from "./operations/creation.ts";
import { nameOperations } from "./operations/names.ts";
import { isMadeUp } from "./kernel_cache.ts";
import { refusalByBits } from "./owner_bits.ts";
import type { Owners } from "./owners.ts";
import { featuresOf } from "./kernel/features.ts";

/** The requests of system calls that take a path. A rename has two, which it checks itself. */
const BY_PATH = new Set<number>([
  Opcode.OPEN,
  Opcode.OPENDIR,
  Opcode.CREATE,
  Opcode.MKDIR,
  Opcode.MKNOD,
  Opcode.SYMLINK,
  Opcode.LINK,
  Opcode.UNLINK,
  Opcode.RMDIR,
]);

export interface SessionOptions {
  /** The tree, with every operation. A remote one, which waits for its server and reconnects, or a direct session. */
  readonly server: FileServer<object>;
  /** The names from its root to the directory that is shown. */
  readonly root: readonly string[];
  /** Whether `root` may be a file, which is then mounted on a file. */
  readonly mayBeFile?: boolean;
  /** Whether the server is a node, which may report what others change. */
  readonly isNode: boolean;
  /** Whether the node is reached without a network, so that its serial may be readable. */
  readonly isLocal?: boolean;
  /** Whether it is a direct session, which cannot find a node again that nobody holds. */
  readonly isDirect?: boolean;
  /** Whether changes by others may take a second to show also at an open, and for a name that was missing. */
  readonly mayLag?: boolean;
  /** Whether a request would have to wait for the server now. Absent for a server that is always there. */
  readonly isAway?: () => boolean;
  /** True: no symlink may lead out of the mount. False: all may. By default, only those of other nodes are contained. */
  readonly containsLinks?: boolean;
  /** Whether only the user of `owners` and root may use a mount that the kernel opens to everybody. */
  readonly isForOneUser?: boolean;
  /** Whether the daemon checks permission bits, as neither the kernel nor the node does. */
  readonly checksBits?: boolean;
  readonly owners: Owners;
  /** The one that serves the socket of a remote tree; a shared one for a direct session. */
  readonly poller: Poller;
  /** Called with the reason for an error whose errno does not tell it. */
  readonly log: (message: string) => void;
}

/** How often the signals of an interrupted program are looked at, ms. The kernel reports only the first. */
const SIGNALS_MS = 100;
/** How much longer a change may take once its program has caught a signal that asks it to stop, ms. */
const CHANGE_MS_MAX = 5000;
/** Reads ahead and writes of mapped pages that may be under way. */
const BACKGROUND_MAX = 64;
/** The kernel refuses a reply with a higher errno, and its program would wait for ever. */
const ERRNO_MAX = 511;
/** All other requests count as changes. */
const READING: ReadonlySet<number> = new Set([
  Opcode.LOOKUP,
  Opcode.GETATTR,
  Opcode.READLINK,
  Opcode.READ,
  Opcode.GETXATTR,
  Opcode.LISTXATTR,
  Opcode.FLUSH,
  Opcode.RELEASE,
  Opcode.OPENDIR,
  Opcode.READDIR,
  Opcode.READDIRPLUS,
  Opcode.RELEASEDIR,
  Opcode.LSEEK,
  Opcode.POLL,
  Opcode.ACCESS,
]);
/** Before it reads, the kernel may ask for the file's length. */
const PARTS_OF_READ: ReadonlySet<number> = new Set([Opcode.READ, Opcode.GETATTR]);
/** Changes that a second call would do twice, or take for a failure. An OPEN is one only with O_TRUNC. */
const WITH_EFFECT: ReadonlySet<number> = new Set([
  Opcode.SETATTR,
  Opcode.SYMLINK,
  Opcode.MKNOD,
  Opcode.MKDIR,
  Opcode.UNLINK,
  Opcode.RMDIR,
  Opcode.RENAME,
  Opcode.RENAME2,
  Opcode.LINK,
  Opcode.CREATE,
  Opcode.WRITE,
  Opcode.FSYNC,
  Opcode.FSYNCDIR,
  Opcode.FLUSH,
  Opcode.SETXATTR,
  Opcode.REMOVEXATTR,
]);
const WITH_ATTRIBUTES: ReadonlySet<number> = new Set([Opcode.LOOKUP, Opcode.GETATTR, Opcode.READDIRPLUS]);
/** A program that was handed an open file may use it, whoever its user is. */
const ON_OPEN_FILES: ReadonlySet<number> = new Set([
  Opcode.READ,
  Opcode.WRITE,
  Opcode.FLUSH,
  Opcode.FSYNC,
  Opcode.RELEASE,
  Opcode.RELEASEDIR,
]);
const LOGGED: readonly number[] = [Errno.EIO, Errno.ENOTCONN, Errno.EPROTO];

/** Answers the kernel's requests for one mount from a tree, many at a time. */
export class FuseSession implements Receiver {
  /** Resolves when the mount is gone and no program uses it any more. */
  readonly ended: Promise<void>;
  hasEnded = false;
  readonly #fs: FileSystem;
  readonly #options: SessionOptions;
  readonly #operations: (Operation | undefined)[] = [];
  readonly #pending = new Map<number, Request>();
  readonly #borrowers: Borrowers;
  #replay: Replay | undefined;
  #distant: DistantWatches | undefined;
  #isStopped = false;
  #following = Promise.resolve();

  /** Finds the root, and only then calls `mount` for the descriptor. Throws ENOTDIR, and what the server or `mount` throws. */
  static async start(
    options: SessionOptions,
    mount: (isDirectory: boolean) => Promise<number>,
  ): Promise<FuseSession> {
    const server = options.server as Server;
    const root = await walkPath(server, options.root);
    const attr = await server.getattr(root, undefined, UNINTERRUPTED);
    const inodes = new Inodes(server, root, attr, options.isDirect);
    if (!inodes.root.isDirectory && !(options.mayBeFile && (attr.mode & S.IFMT) === S.IFREG)) {
      throw new NineError("ENOTDIR", "Only a directory of the tree can be mounted");
    }
    return new FuseSession(
      new FileSystem(
        server,
        inodes,
        new Device(await mount(inodes.root.isDirectory), options.poller),
        options,
      ),
      options,
    );
  }

  private constructor(fs: FileSystem, options: SessionOptions) {
    this.#fs = fs;
    this.#options = options;
    this.#borrowers = new Borrowers(
      fs,
      (signal) => this.#pending.values().find((one) => one.signal === signal),
    );
    const operations: Operations = {
      ...nameOperations(fs, options),
      ...attributeOperations(fs, options.isAway),
      ...fileOperations(fs, options.log, options.mayLag),
      ...directoryOperations(fs, (dir, entries) => this.#distant?.listed(dir, entries)),
      ...lockOperations(fs),
    };
    for (const [name, operation] of Object.entries(operations)) {
      this.#operations[Opcode[name as keyof Operations]] = operation;
    }
    this.ended = fs.device.run(this).then(() => void (this.hasEnded = true));
    this.connected();
  }

  /** From now on, changes by others raise inotify events in the mount, whose device is `major:minor`. */
  raiseEvents(mounted: { readonly path: string; readonly device: string }): void {
    this.#replay = new Replay(this.#fs, mounted, this.#options.log);
    const { isNode, checksBits = false } = this.#options;
    if (isNode) this.#distant = new DistantWatches(this.#fs, this.#replay, checksBits);
    this.#fs.moves.mountPoint = mounted.path;
  }

  /** Call it for each new connection to the server. */
  connected(): void {
    const fs = this.#fs;
    fs.connections++;
    if (this.#options.isNode) {
      this.#following = this.#following.then(() =>
        followInvalidations(this.#options, fs.cache, (change) => {
          // A new mount below the root shows only in the listing of a fresh fid.
          if ((change.file ?? change.dir) === undefined && this.#options.root.length > 0) this.#findRoot();
          fs.moves.changed(change);
          this.#replay?.changed(change);
        }, () => void this.#borrowers.announced())
      );
    }
  }

  /** Writes what programs have changed through mappings; all else is at the server already. */
  async flush(): Promise<void> {
    const { inodes, device } = this.#fs;
    for (const { id, opens } of inodes.all()) if (opens.length > 0) await device.invalidatePages(id);
  }

  /** Fails what waits and what still comes. The process may exit afterwards. */
  stop(): Promise<void> {
    const { device } = this.#fs;
    this.#isStopped = true;
    this.#distant?.stop();
    for (const unique of this.#pending.keys()) device.reply(unique, Errno.ENOTCONN);
    return device.endNotifications();
  }

  receive(bytes: Uint8Array, view: DataView): void {
    const request = new Request(bytes, view);
    const { opcode, unique, nodeid } = request.header;
    const { inodes, device } = this.#fs;
    switch (opcode) {
      case Opcode.INIT:
        return device.reply(unique, 0, init(request, this.#fs));
      case Opcode.INTERRUPT:
        return this.#interrupt(request.take(abi.interrupt_in).unique);
      case Opcode.FORGET:
        return inodes.forget(nodeid, request.take(abi.forget_in).nlookup);
      case Opcode.BATCH_FORGET:
        for (let { count } = request.take(abi.batch_forget_in); count > 0; count--) {
          const { nodeid, nlookup } = request.take(abi.forget_one);
          inodes.forget(nodeid, nlookup);
        }
        return;
    }
    this.#replay?.watchers.heardFrom(request.header.pid);
    const operation = this.#replay?.operationFor(request) ?? this.#operations[opcode];
    if (this.#isStopped) device.reply(unique, Errno.ENOTCONN);
    else if (this.#options.isForOneUser && isGuest(this.#fs, request) && !ON_OPEN_FILES.has(opcode)) {
      device.reply(unique, Errno.EACCES);
    } else if (operation) this.#answer(request, operation);
    else device.reply(unique, Errno.ENOSYS);
  }

  async #answer(request: Request, operation: Operation): Promise<void> {
    const { unique, nodeid, opcode } = request.header;
    const { inodes, device, cache } = this.#fs;
    this.#pending.set(unique, request);
    this.#options.poller.isAnswering = true;
    if (this.#options.isNode) request.seen = new Map();
    request.hasEffect = WITH_EFFECT.has(opcode);
    const { stamp } = cache;
    try {
      const inode = this.#replay?.inodeFor(request) ?? inodes.get(nodeid);
      this.#fs.lengths.heardFrom(request.header.pid, inode, opcode === Opcode.READ);
      // Without an open file, a SETATTR cannot come from a descriptor.
      if (
        BY_PATH.has(opcode) || opcode === Opcode.SETATTR && inode.opens.length === 0 && !inode.isDirectory
      ) {
        this.#fs.moves.outdatedPaths.check(request.header.pid, inode);
      }
      const mustCheck = this.#options.checksBits && operation === this.#operations[opcode];
      const later = mustCheck && refusalByBits(this.#fs, request, inode) || operation(request, inode);
      const reply = later instanceof Promise ? await later : later;
      if (opcode === Opcode.OPEN || opcode === Opcode.OPENDIR) this.#fs.locks.lost.opened(request, inode);
      if (this.#fs.isBorrowed && WITH_ATTRIBUTES.has(opcode)) this.#outdateWritten();
      if ((opcode === Opcode.WRITE || opcode === Opcode.FSYNC) && isMadeUp(inode.attr)) cache.surprised();
      device.reply(unique, 0, reply ?? undefined);
      if (!READING.has(opcode)) cache.changed(inode, request.seen?.get(inode.node), stamp);
    } catch (thrown) {
      if (!READING.has(opcode)) cache.failed();
      let errno = errnoForKernel(thrown, request);
      if (LOGGED.includes(errno)) this.#options.log(reasonOf(thrown));
      // SQLite reports EIO from read(2) as a corrupt database, upon which some programs delete theirs.
      if (errno === Errno.EIO && PARTS_OF_READ.has(opcode) && this.#fs.locks.isLocked(nodeid)) {
        errno = Errno.ESTALE;
      }
      if (errno === Errno.ESTALE && nodeid === Fuse.ROOT_ID) await this.#findRoot();
      device.reply(unique, errno);
    } finally {
      this.#pending.delete(unique);
      this.#options.poller.isAnswering = false;
    }
  }

  /**
   * A write that waits for a borrow keeps its page locked. Given a new time or size, the kernel would drop the file's pages, and
   * the holder's stat(2) would wait for that one. It passes on, but does not apply, attributes that an invalidation has overtaken.
   */
  #outdateWritten(): void {
    for (const { header: { opcode, nodeid } } of this.#pending.values()) {
      if (opcode === Opcode.WRITE) this.#fs.device.invalidateAttributes(nodeid);
    }
  }

  /** After ESTALE the kernel looks every name up again, but the root has none. */
  async #findRoot(): Promise<void> {
    const { server, inodes } = this.#fs;
    try {
      const root = await walkPath(server, this.#options.root);
      inodes.replaceRoot(root, await server.getattr(root, undefined, UNINTERRUPTED));
    } catch (thrown) {
      if (isGone(thrown)) this.#options.log("The mounted directory is no longer in the tree");
    }
  }

  /** `graceMs`: how much longer a change is waited for while its program has a signal to handle. */
  #interrupt(unique: number, graceMs = CHANGE_MS_MAX): void {
    const request = this.#pending.get(unique);
    if (request?.header.opcode === Opcode.SETLKW) return request.abort();
    // Most requests end before that, which leaves no doubt whether they took effect.
    setTimeout(() => {
      if (!request || !this.#pending.has(unique)) return;
      const stopping = stoppingOf(request.header.pid);
      if (stopping === undefined) this.#interrupt(unique, graceMs);
      else if (stopping === "handled" && request.hasEffect && graceMs > 0) {
        this.#interrupt(unique, graceMs - SIGNALS_MS);
      } else request.abort();
    }, SIGNALS_MS);
  }
}

function init(request: Request, fs: FileSystem): Reply {
  const offer = request.take(abi.init_in);
  const { max_readahead, flags } = offer;
  fs.kernel = featuresOf(offer);
  return (out) =>
    out.put(abi.init_out, {
      major: Fuse.KERNEL_VERSION,
      minor: MINOR_VERSION,
      max_readahead,
      flags: flags & Object.values(Capability).reduce((all, one) => all | one),
      flags2: Fuse.DIRECT_IO_ALLOW_MMAP / 2 ** 32,
      max_background: BACKGROUND_MAX,
      congestion_threshold: BACKGROUND_MAX * 3 / 4,
      max_write: IO_BYTES_MAX,
      // Pages on aarch64 may have 16 or 64 KiB.
      max_pages: IO_BYTES_MAX / c.getpagesize(),
      time_gran: 1,
    });
}

function errnoForKernel(thrown: unknown, request: Request): number {
  const errno = errnoOf(thrown);
  // EINTR promises that nothing was done, and programs make the call again.
  if (errno === Errno.EINTR && request.hasEffect) return Errno.EIO;
  // After one ENOSYS the kernel never asks again, and calls every fsync a success.
  if (errno === Errno.ENOSYS) return Errno.EOPNOTSUPP;
  return errno > 0 && errno <= ERRNO_MAX ? errno : Errno.EIO;
}
