import { hash } from "node:crypto";
import { Errno, errnoOf, NineError, O, Qt, S, then } from "../../../../9p/interface/mod.ts";
import type { Attr, FileServer, MaybePromise, RequestContext } from "../../../../9p/mod.ts";
import { freeNow } from "../../../../lib/free_now.ts";
import { GROWING_XATTR, growingWriterOf } from "../../../../state/store/growing_mark.ts";
import { splitCompanion } from "../../../../state/store/sqlite_files.ts";
import { BLOCK_BYTES, changedMeanwhile, copiedBits, kindOf, parseTime, split } from "../entry.ts";
import type { Entry, FolderSpec, Loaded } from "../types.ts";
import type { TreeAccess, VolumeAccess } from "./tree_access.ts";

/** On a folder's directory in the tree. It tells other nodes that a large deletion was confirmed. */
export const CONFIRMED_XATTR = "user.lux9.confirmed-deletions";

export interface Held extends Disposable {
  readonly node: object;
}

export interface Found {
  readonly node: object;
  readonly attr: Attr;
}

/** Finds and reads the files below a folder's path in the tree. It never follows a symlink. */
export class TreeFiles {
  readonly server: FileServer<object, unknown>;
  readonly call: RequestContext;
  #root: (Held & { readonly volume: VolumeAccess }) | undefined;

  constructor(readonly spec: FolderSpec, readonly access: TreeAccess) {
    this.server = access.server;
    this.call = access.call;
  }

  get root(): object {
    return this.#opened().node;
  }

  get volume(): VolumeAccess {
    return this.#opened().volume;
  }

  /** Stands for this folder on this node, in the names of its temporary files and in its marks. */
  get writer(): string {
    return hash("sha256", `${this.volume.author} ${this.spec.name}`, "hex").slice(0, 16);
  }

  #opened(): Held & { readonly volume: VolumeAccess } {
    if (this.#root === undefined || this.#root.volume.isClosed) {
      throw new NineError("EBADF", `${this.spec.path} is not open`);
    }
    return this.#root;
  }

  /** Returns the root's id. */
  async openRoot(mayCreate: boolean): Promise<number> {
    const { server, call, spec: { path, isSingle } } = this;
    let node = await server.attach("/", call);
    for (const name of (isSingle ? split(path)[0] : path).split("/").filter(Boolean)) {
      const found = await this.find(node, name);
      if (!found && !mayCreate) throw new NineError("ENOENT", `${path} is not in the tree`);
      // Nothing is created outside a volume.
      if (!found) await this.access.volumeOf(node);
      node = found?.node ?? await this.#makeDirectory(node, name);
      if (!(server.qid(node).type & Qt.DIR)) throw new NineError("ENOTDIR", `${path} is not a directory`);
    }
    using stack = new DisposableStack();
    stack.use(this.hold(node));
    const volume = await this.access.volumeOf(node);
    stack.use(volume.follow());
    // Long jobs use the old root until here.
    this.close();
    const kept = stack.move();
    this.#root = { node, volume, [Symbol.dispose]: () => kept.dispose() };
    return Number(server.qid(node).path);
  }

  /** Another node's directory of this name may arrive while the change waits for a merge. */
  async #makeDirectory(dir: object, name: string): Promise<object> {
    const { server, call } = this;
    try {
      return await server.make!(dir, name, { mode: S.IFDIR | 0o755, uid: call.user.name }, call);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
      return await server.walk(dir, name, call);
    }
  }

  close(): void {
    this.#root?.[Symbol.dispose]();
    this.#root = undefined;
  }

  hold(node: object): Held {
    this.server.hold?.(node);
    return { node, [Symbol.dispose]: () => this.server.drop?.(node) };
  }

  /** Throws ESTALE if it is no directory any more. */
  async directory(path: string): Promise<Held> {
    let node = this.root;
    let dir = "";
    for (const name of path === "" ? [] : path.split("/")) {
      const found = await this.find(node, this.nameOf(dir, name));
      if (found === undefined || this.entryOf(found).kind !== "directory") throw changedMeanwhile(path);
      node = found.node;
      dir = name;
    }
    return this.hold(node);
  }

  entryOf({ node, attr }: Found): Entry {
    return this.volume.holds(node) ? entryOf(attr) : { ...entryOf(attr), kind: "mount", stamp: "mount" };
  }

  /** A single file may have another name in the tree, and so may its journals. */
  nameOf(dir: string, name: string): string {
    const { isSingle, folder, path } = this.spec;
    if (!isSingle || dir !== "") return name;
    const single = split(folder)[1];
    const isOwn = name === single || splitCompanion(name).database === single;
    return isOwn ? split(path)[1] + name.slice(single.length) : name;
  }

  /** Answers at once where the server does. */
  find(dir: object, name: string): MaybePromise<Found | undefined> {
    const { server, call } = this;
    const missing = (thrown: unknown) => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      return undefined;
    };
    try {
      const found = then(
        server.walk(dir, name, call),
        (node) => then(server.getattr(node, undefined, call), (attr) => ({ node, attr })),
      );
      return found instanceof Promise ? found.catch(missing) : found;
    } catch (thrown) {
      return missing(thrown);
    }
  }

  async at<T>(path: string, use: (node: object, attr: Attr) => MaybePromise<T>): Promise<T> {
    using dir = await this.directory(split(path)[0]);
    return await this.using(dir.node, path, use);
  }

  /** `dir` is the directory of `path`. */
  async using<T>(dir: object, path: string, use: (node: object, attr: Attr) => MaybePromise<T>): Promise<T> {
    const found = await this.find(dir, this.nameOf(...split(path)));
    if (found === undefined) throw changedMeanwhile(path);
    using _held = this.hold(found.node);
    return await use(found.node, found.attr);
  }

  /** One block of the version `attr`. A file that a client is still writing has to wait, so that it arrives whole. */
  async read(path: string, node: object, attr: Attr, offset: number, into?: Uint8Array): Promise<Uint8Array> {
    const { server, call } = this;
    if (this.volume.isBeingWritten(node)) {
      throw new NineError("EAGAIN", `${path} is being written in the tree`);
    }
    const length = Math.max(0, Math.min(BLOCK_BYTES, attr.size - offset));
    const bytes = into?.length === length ? into : new Uint8Array(length);
    const handle = await server.open!(node, O.RDONLY, call);
    try {
      for (let done = 0; done < bytes.length;) {
        const got = await server.read!(node, handle, offset + done, bytes.subarray(done), call);
        if (typeof got !== "number") bytes.set(got, done);
        const count = typeof got === "number" ? got : got.length;
        if (count === 0) throw changedMeanwhile(path);
        // A volume hands over the array that it returns. The server of a mount may keep it.
        if (typeof got !== "number" && got.buffer !== bytes.buffer && this.volume.holds(node)) freeNow(got);
        done += count;
      }
    } finally {
      await server.close!(node, handle, call);
    }
    if (server.qid(node).version !== attr.qid.version) throw changedMeanwhile(path);
    return bytes;
  }

  async xattrNames(node: object): Promise<string[]> {
    return (await this.server.listxattr!(node, this.call)).filter(isSynced);
  }

  /** Adds the synced attributes to a file's entry, and whether it is marked as still being written. */
  async withXattrs(node: object, entry: Entry): Promise<Loaded> {
    const { server, call } = this;
    const names = await server.listxattr!(node, call);
    const xattrs: [string, Uint8Array][] = [];
    for (const name of names.filter(isSynced).sort()) {
      xattrs.push([name, (await server.getxattr!(node, name, call)).slice()]);
    }
    if (entry.kind !== "file" || !names.includes(GROWING_XATTR)) return { entry, xattrs };
    const version = { size: entry.size, mtime: parseTime(entry.mtime) };
    const writer = growingWriterOf(version, await server.getxattr!(node, GROWING_XATTR, call));
    if (writer === undefined) return { entry, xattrs };
    return { entry: { ...entry, growing: writer === this.writer ? "here" : "elsewhere" }, xattrs };
  }
}

function isSynced(xattr: string): boolean {
  return xattr.startsWith("user.") && xattr !== CONFIRMED_XATTR && xattr !== GROWING_XATTR;
}

export function entryOf(attr: Attr): Entry {
  const { qid, size, nlink } = attr;
  const id = String(qid.path);
  const mode = copiedBits(attr.mode);
  const mtime = `${attr.mtimeSec}.${attr.mtimeNsec}`;
  const stamp = `${id} ${qid.version} ${size} ${mode} ${mtime} ${attr.ctimeSec}.${attr.ctimeNsec}`;
  return { kind: kindOf(attr.mode), id, stamp, size, mode, mtime, nlink, version: qid.version };
}
