import {
  type Attr,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  type MountedServer,
  NineError,
  type RequestContext,
  S,
} from "../../9p/mod.ts";
import { looksStored } from "../../9p/leases/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { isMadeUp, isResult, KernelCache } from "./kernel_cache.ts";
import { type Dentry, type Inode, type Inodes, isSameFile } from "./inodes.ts";
import { abi, Opcode } from "./kernel/abi.ts";
import type { Device } from "./kernel/device.ts";
import { type Reply, type Request, UNINTERRUPTED } from "./kernel/request.ts";
import type { Packet } from "./kernel/struct.ts";
import { Lengths } from "./lengths.ts";
import { Locks } from "./locks.ts";
import { Moves } from "./moves/moves.ts";
import type { OpenFile } from "./open_file.ts";
import type { Owners } from "./owners.ts";
import { AttributeNames } from "./attribute_names.ts";
import type { KernelFeatures } from "./kernel/features.ts";

/** A file server with every operation, as a remote tree and a direct session are. */
export type Server =
  & Required<FileServer<object>>
  & Partial<Pick<MountedServer, "unlink" | "moved" | "signalOf">>;
/** `inode` is the one that the request's header names. What it throws is answered by its errno. */
export type Operation = (request: Request, inode: Inode) => MaybePromise<Reply | void>;
export type Operations = { readonly [name in keyof typeof Opcode]?: Operation };

/** Programs size their buffers by st_blksize, and each write is a round trip. */
const BLOCK_BYTES = 128 * 1024;
/** A file may be replaced between the walk and the getattr. */
const LOOKUP_RETRIES = 5;
const RETRYING_MAX = 4096;
/**
 * The kernel may keep the attributes of a result for the rest of the call that looked it up, and for an fstat(2) after an
 * open. It does not keep the name, so each use of a path still gets fresh ones.
 */
const RESULT_LEASE_NSEC = 100_000_000;

/** The state of one mount, and the steps that its operations share. */
export class FileSystem {
  readonly server: Server;
  readonly cache: KernelCache;
  readonly lengths: Lengths;
  readonly attributeNames: AttributeNames;
  /** Set by INIT, which is the first request. */
  kernel!: KernelFeatures;
  readonly locks: Locks;
  readonly moves = new Moves(this);
  readonly owners: Owners;
  readonly isNode: boolean;
  readonly #isForOneUser: boolean;
  /** The path in the server's tree that the mount shows, without a slash at its end. */
  readonly rootPath: string;
  /** Counts the connections to the server. */
  connections = 0;
  /** Whether any file of the node is borrowed. */
  isBorrowed = false;
  readonly files = new Handles<OpenFile>();
  /** The name for which a thread was last told ESTALE. */
  readonly #retrying = new Map<number, Dentry>();

  constructor(
    server: Server,
    readonly inodes: Inodes,
    readonly device: Device,
    { owners, isNode, root, isForOneUser = false }: {
      owners: Owners;
      isNode: boolean;
      root: readonly string[];
      isForOneUser?: boolean;
    },
  ) {
    this.owners = owners;
    this.isNode = isNode;
    this.#isForOneUser = isForOneUser;
    this.rootPath = root.map((name) => `/${name}`).join("");
    this.lengths = new Lengths(device, () => !this.isBorrowed);
    this.cache = new KernelCache(server, inodes, device, this.lengths);
    this.locks = new Locks(server, isNode, () => this.files.values());
    this.server = this.locks.lost.guard(server);
    this.attributeNames = new AttributeNames(server, this.cache);
  }

  get showsWholeNode(): boolean {
    return this.isNode && this.rootPath === "";
  }

  /** Whether the directory is below `/n`, where the node passes each request on to another machine. */
  isDistant(dir: Inode | undefined): boolean {
    if (!dir || !this.isNode || this.cache.watchedSec(dir) > 0) return false;
    return (this.rootPath + (this.inodes.pathOf(dir) ?? "")).startsWith("/n/");
  }

  /** Asks for a name. The reply must reach the kernel, which then holds a reference. */
  async lookup(dir: Inode, name: string, call: Request, retries = LOOKUP_RETRIES): Promise<Reply> {
    const { epoch } = this.cache;
    try {
      // First: a host folder is watched from that question on.
      const learning = this.cache.learn(dir, call);
      const isDistant = this.isDistant(dir);
      const node =
        await (isDistant ? this.#walkFar(dir, name, call) : this.server.walk(dir.node, name, call));
      if (learning) await learning;
      const inode = await this.enter({ dir, name, node }, undefined, call);
      // A directory on the way to a file is not read.
      if (call.header.opcode === Opcode.LOOKUP && !inode.isDirectory) {
        this.locks.lost.saw(call, dir.node, name, inode.attr);
      }
      // The node answers this itself. Without it, the kernel would ask for the attributes again.
      if (isDistant && inode.isDirectory) await this.cache.learn(inode, call);
      if (inode.opens.length > 0) await this.lengths.admit(inode, inode.attr.size);
      return this.entry(inode, epoch);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ESTALE && retries > 0) {
        if (retries === LOOKUP_RETRIES) await this.moves.find(dir, call);
        return await this.lookup(dir, name, call, retries - 1);
      }
      this.endRetry(call.header.pid);
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      this.inodes.unlink(dir, name);
      if (call.header.opcode !== Opcode.LOOKUP) throw thrown;
      this.locks.lost.saw(call, dir.node, name, "missing");
      this.moves.outdatedPaths.check(call.header.pid, dir);
      // The kernel may have come by a name that another directory has by now, and that one may have the file.
      const behind = this.cache.isReportedAtOnce(dir) && this.cache.serial?.catchUp();
      if (behind) await orAborted(behind, call.signal);
      const { pending } = this.moves.replacedPaths;
      if (pending) await orAborted(pending, call.signal);
      this.moves.replacedPaths.check(call.header.pid, dir);
      throw thrown;
    }
  }

  /** A getattr behind the walk would be a second round trip there, so a known file is asked for at the same time. */
  async #walkFar(dir: Inode, name: string, request: Request): Promise<object> {
    const known = dir.children?.get(name);
    const call = { user: request.user, signal: request.signal };
    const asking = known && !isMadeUp(known.attr)
      ? Promise.try(() => this.server.getattr(known.node, undefined, call)).catch(() => undefined)
      : undefined;
    const node = await this.server.walk(dir.node, name, call);
    if (request.header.opcode === Opcode.READDIRPLUS) this.attributeNames.ask(node);
    const attr = await asking;
    const { path, version } = this.server.qid(node);
    if (node === known?.node && attr?.qid.path === path && attr.qid.version === version) {
      request.seen?.set(node, attr);
    }
    return node;
  }

  /** The inode of a name, with fresh attributes and one more reference. */
  async enter(dentry: Dentry, handle: unknown, call: Request): Promise<Inode> {
    const seen = call.seen?.get(dentry.node);
    if (seen && !this.#mayHaveMoved(dentry, seen)) return this.inodes.enter(dentry, seen);
    this.server.hold(dentry.node);
    try {
      const attr = seen ?? await this.server.getattr(dentry.node, handle, call);
      const moved = this.#mayHaveMoved(dentry, attr)
        ? await this.moves.recognise(dentry, attr, call)
        : undefined;
      return this.inodes.enter(dentry, attr, moved);
    } finally {
      this.server.drop(dentry.node);
    }
  }

  /** Whether it is a directory that the kernel knows, but not by this name. */
  #mayHaveMoved({ dir, name }: Dentry, { mode, qid: { path } }: Attr): boolean {
    return (mode & S.IFMT) === S.IFDIR && dir.children?.get(name)?.attr.qid.path !== path &&
      this.inodes.withQid(path).length > 0;
  }

  entry(inode: Inode, epoch: number): Reply {
    return (out) => {
      this.lengths.told(inode, inode.attr.size);
      const { name, attr } = this.cache.lease(inode, epoch);
      const attr_valid_nsec = this.isNode && isResult(inode.attr) ? RESULT_LEASE_NSEC : 0;
      this.putAttr(
        out.put(abi.entry_out, { nodeid: inode.id, entry_valid: name, attr_valid: attr, attr_valid_nsec }),
        inode.attr,
        inode,
      );
    };
  }

  /**
   * Acts on an inode by its name, or through an open file where the name is gone: fstat(2) and fchmod(2) come without a
   * handle. Throws ESTALE where the file is gone, upon which the kernel looks its path up again.
   */
  async through<T>(
    inode: Inode,
    file: OpenFile | undefined,
    action: (node: object, handle: unknown) => MaybePromise<T>,
  ): Promise<T> {
    if (inode.dentries.length === 0) file ??= inode.opens.at(-1);
    if (file) return await action(file.node, file.handle);
    try {
      return await action(inode.node, undefined);
    } catch (thrown) {
      // Only open files wait for an absent node, and the fstat(2) of `tail -f` must not fail before its reads would.
      const canWait = errnoOf(thrown) === Errno.ENOTCONN && inode.opens.length > 0 &&
        this.isDistant(inode.dentries.at(-1)?.dir);
      if (!isGone(thrown) && !canWait) throw thrown;
      if (inode.isDirectory && await this.moves.find(inode, UNINTERRUPTED)) {
        return await action(inode.node, undefined);
      }
      const open = inode.opens.at(-1);
      if (!open) throw stale();
      return await action(open.node, open.handle);
    }
  }

  /**
   * Throws ESTALE where the name that the kernel has cached leads to another file by now. The kernel then looks it up and tries
   * once more. That second try is not checked: it would fail for a file that is replaced all the time.
   */
  async checkName(inode: Inode, request: Request): Promise<void> {
    const { pid } = request.header;
    const retried = this.#retrying.get(pid);
    this.#retrying.delete(pid);
    const dentry = inode.dentries.at(-1);
    if (!dentry || dentry.dir.changing > 0 || (retried?.name === dentry.name && retried !== dentry)) return;
    try {
      const node = await this.server.walk(dentry.dir.node, dentry.name, request);
      if (this.server.qid(node).path === inode.attr.qid.path) return;
    } catch (thrown) {
      if (!isGone(thrown)) throw thrown;
    }
    // An open of /proc/self/fd/N, or by another hard link, comes again for the same inode.
    if (retried === dentry) return;
    if (this.#retrying.size >= RETRYING_MAX) this.#retrying.clear();
    this.#retrying.set(pid, dentry);
    throw stale();
  }

  /** Call when a thread's lookup fails. Its second try ends there, so `checkName` must check its next open. */
  endRetry(pid: number): void {
    this.#retrying.delete(pid);
  }

  getattr(inode: Inode, file: OpenFile | undefined, call: RequestContext): Promise<Attr> {
    return this.through(inode, file, async (node, handle) => {
      const attr = await this.server.getattr(node, handle, call);
      if (isSameFile(inode.attr, attr)) return attr;
      if (inode !== this.inodes.root) throw stale();
      this.inodes.replaceRoot(node, attr);
      return attr;
    });
  }

  /** The kernel answers other users from its caches without asking, unless the bits of the top keep them out. */
  #isClosedTop({ qid, uid }: Attr): boolean {
    return this.#isForOneUser && qid.path === this.inodes.root.attr.qid.path &&
      this.owners.uid(uid) === this.owners.own.uid;
  }

  /** A bind or an import can show another node's files outside `/n`. The node sends no invalidations there. */
  #mayBeDistant(dir: Inode | undefined): boolean {
    if (!dir?.isDirectory) return false;
    return this.cache.isFollowing && this.cache.isUnwatched(dir) && looksStored(dir.attr.qid) ||
      this.isDistant(dir);
  }

  putAttr(out: Packet, attr: Attr, inode: Inode): void {
    const { uid, gid } = this.#mayBeDistant(inode.dentries.at(-1)?.dir) || this.#mayBeDistant(inode)
      ? this.owners.ofDistant(attr)
      : { uid: this.owners.uid(attr.uid), gid: this.owners.gid(attr.gid) };
    out.put(abi.attr, {
      ino: BigInt(attr.qid.path),
      size: attr.size,
      blocks: attr.blocks,
      atime: attr.atimeSec,
      mtime: attr.mtimeSec,
      ctime: attr.ctimeSec,
      atimensec: attr.atimeNsec,
      mtimensec: attr.mtimeNsec,
      ctimensec: attr.ctimeNsec,
      mode: this.#isClosedTop(attr) ? attr.mode & ~0o077 : attr.mode,
      nlink: attr.nlink,
      uid,
      gid,
      rdev: attr.rdev,
      blksize: (attr.mode & S.IFMT) === S.IFREG ? BLOCK_BYTES : 0,
    });
  }
}

/** The kernel's open handles, by `fh`. */
export class Handles<T> {
  readonly #open = new Map<number, T>();
  #last = 0;

  add(value: T): number {
    this.#open.set(++this.#last, value);
    return this.#last;
  }

  get(fh: number): T {
    const value = this.#open.get(fh);
    if (value === undefined) throw new NineError("EBADF", `Handle ${fh} is not open`);
    return value;
  }

  values(): Iterable<T> {
    return this.#open.values();
  }

  remove(fh: number): T {
    const value = this.get(fh);
    this.#open.delete(fh);
    return value;
  }
}

/** The node at these names below the server's root. */
export async function walkPath(server: FileServer<object>, names: readonly string[]): Promise<object> {
  let node = await server.attach("", UNINTERRUPTED);
  for (const name of names) node = await server.walk(node, name, UNINTERRUPTED);
  return node;
}

export function isGone(thrown: unknown): boolean {
  return errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.ESTALE;
}

export function stale(): NineError {
  return new NineError("ESTALE", "The file was removed or replaced on the server");
}
