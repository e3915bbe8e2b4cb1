import { O, Qt, S } from "../../9p/client_only.ts";
import type { Attr, Call, Entry, FileServer, Later } from "../../9p/mod.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { type BulkChange, type BulkEntry, CONTENT_BYTES_MAX, type Wanted } from "./bulk.ts";

export const PATH_CHARS_MAX = 4096;
/** The extended attributes of one file, names and values together. */
export const XATTR_BYTES_MAX = 256 * 1024;
const NAMES_PER_CALL = 500;
/** Contents are cut from buffers of this size, since allocating one costs more than reading a small file. */
const SLAB_BYTES = 2 * CONTENT_BYTES_MAX;
/** After a read that has waited so long, so many files are described without their contents. */
const SLOW_READ_MS = 5;
const SKIPPED_FILES = 64;

/** Single steps on the files below a directory of a file server. A node is held while it is used, as by a fid. */
export class HeldFiles {
  /** The directory that was used last: files come directory by directory. */
  #last: { readonly path: string; readonly node: object } | undefined;
  #slab = new Uint8Array();
  #skips = 0;

  constructor(readonly server: FileServer<object>, readonly root: object, readonly call: Call) {}

  /** Call before other clients get a turn, who may move the directory. */
  forget(): void {
    if (this.#last) this.server.drop?.(this.#last.node);
    this.#last = undefined;
  }

  /** The node is held until the next call, or `forget`. */
  directory(path: string): Later<object> {
    return this.#last?.path === path ? this.#last.node : this.#walk(path);
  }

  async #walk(path: string): Promise<object> {
    this.#enter("", this.root);
    for (const name of path === "" ? [] : path.split("/")) {
      const { path: above, node: dir } = this.#last!;
      const node = await this.server.walk(dir, name, this.call);
      if (!(this.server.qid(node).type & Qt.DIR)) {
        throw new NineError("ENOTDIR", `${JSON.stringify(join(above, name))} is not a directory`);
      }
      this.#enter(join(above, name), node);
    }
    return this.#last!.node;
  }

  #enter(path: string, node: object): void {
    this.server.hold?.(node);
    this.forget();
    this.#last = { path, node };
  }

  async at<T>(path: string, use: (node: object) => Later<T>): Promise<T> {
    const { dir, name } = split(path);
    const node = path === "" ? this.root : await this.server.walk(await this.directory(dir), name, this.call);
    return await this.holding(node, use);
  }

  async holding<T>(node: object, use: (node: object) => Later<T>): Promise<T> {
    this.server.hold?.(node);
    try {
      return await use(node);
    } finally {
      this.server.drop?.(node);
    }
  }

  async opened<T>(node: object, flags: number, use: (handle: unknown) => Later<T>): Promise<T> {
    const handle = await this.server.open?.(node, flags, this.call);
    try {
      return await use(handle);
    } finally {
      await this.server.close?.(node, handle, this.call);
    }
  }

  /** All names of a directory. `breathe` is awaited between pages. */
  names(path: string, breathe: () => Later<void>): Promise<Pick<Entry, "name" | "qid">[]> {
    return this.at(path, (dir) => {
      if (!(this.server.qid(dir).type & Qt.DIR)) {
        throw new NineError("ENOTDIR", `${JSON.stringify(path)} is not a directory`);
      }
      return this.opened(dir, O.RDONLY, async (handle) => {
        const names = new Map<string, Entry>();
        for (let cookie: Entry["cookie"] = 0;; await breathe()) {
          const page: Entry[] = await this.server.list!(
            dir,
            handle,
            cookie,
            NAMES_PER_CALL,
            false,
            this.call,
          );
          if (page.length === 0) return [...names.values()];
          for (const entry of page) names.set(entry.name, entry);
          cookie = page[page.length - 1].cookie;
        }
      });
    });
  }

  async describe(path: string, node: object, wanted: Wanted = {}): Promise<BulkEntry> {
    const attr = await this.server.getattr(node, undefined, this.call);
    const isLink = (attr.mode & S.IFMT) === S.IFLNK;
    return {
      path,
      mode: attr.mode,
      size: attr.size,
      atime: { sec: attr.atimeSec, nsec: attr.atimeNsec },
      mtime: { sec: attr.mtimeSec, nsec: attr.mtimeNsec },
      id: attr.qid.path,
      version: attr.qid.version,
      target: isLink ? await this.server.readlink!(node, this.call) : undefined,
      bytes: wanted.contents && isSmall(attr) ? await this.#contents(node, attr) : undefined,
      xattrs: wanted.xattrs && !isLink ? await this.#xattrs(path, node) : undefined,
    };
  }

  /** Asks for one byte more than the size, to notice a file that has grown. */
  async #contents(node: object, { size, qid }: Attr): Promise<Uint8Array | undefined> {
    if (this.#skips > 0) return void this.#skips--;
    if (this.#slab.byteLength <= size) this.#slab = new Uint8Array(SLAB_BYTES);
    const into = this.#slab.subarray(0, size + 1);
    try {
      const read = await this.opened<number | Uint8Array>(
        node,
        O.RDONLY,
        (handle) => this.#timed<number | Uint8Array>(this.server.read!(node, handle, 0, into, this.call)),
      );
      if (this.server.qid(node).version !== qid.version) return undefined;
      if (typeof read !== "number") return read.byteLength === size ? read : undefined;
      this.#slab = this.#slab.subarray(size);
      return read === size ? into.subarray(0, size) : undefined;
    } catch {
      // The caller reads the file in the ordinary way, and gets the error there.
      return undefined;
    }
  }

  /** Where contents are fetched from another node or computed, the caller does better with many requests at once. */
  #timed<T>(read: Later<T>): Later<T> {
    if (!(read instanceof Promise)) return read;
    const beganMs = performance.now();
    return read.finally(() => this.#skips = performance.now() - beganMs > SLOW_READ_MS ? SKIPPED_FILES : 0);
  }

  async #xattrs(path: string, node: object): Promise<Map<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>();
    let bytes = 0;
    for (const name of await this.server.listxattr?.(node, this.call) ?? []) {
      if (!name.startsWith("user.")) continue;
      const value = await this.server.getxattr!(node, name, this.call);
      bytes += name.length + value.byteLength;
      if (bytes > XATTR_BYTES_MAX) {
        throw new NineError(
          "E2BIG",
          `${JSON.stringify(path)} has over ${XATTR_BYTES_MAX} bytes of attributes`,
        );
      }
      found.set(name, value);
    }
    return found;
  }

  async write(node: object, handle: unknown, bytes: Uint8Array): Promise<void> {
    for (let done = 0; done < bytes.byteLength;) {
      const count = await this.server.write!(node, handle, done, bytes.subarray(done), this.call);
      if (count === 0) throw new NineError("EIO", "The file server wrote nothing and gave no reason");
      done += count;
    }
  }

  /** The mode comes last, as it may take away the right to set attributes. */
  async change(node: object, handle: unknown, { mode, atime, mtime, xattrs }: BulkChange): Promise<void> {
    const { server, call } = this;
    for (const [name, value] of xattrs ?? []) {
      if (!server.setxattr) throw new NineError("EOPNOTSUPP", "The file server has no extended attributes");
      try {
        await server.setxattr(node, name, value && value.slice(), 0, call);
      } catch (thrown) {
        if (value !== null || errnoOf(thrown) !== Errno.ENODATA) throw thrown;
      }
    }
    const change: { -readonly [K in "mode" | "atime" | "mtime"]?: BulkChange[K] } = {};
    if (mode !== undefined && !(server.qid(node).type & Qt.SYMLINK)) change.mode = mode & 0o7777;
    if (atime) change.atime = atime;
    if (mtime) change.mtime = mtime;
    if (change.mode !== undefined || atime || mtime) await server.setattr?.(node, change, handle, call);
  }
}

function isSmall({ mode, size, qid, blocks }: Attr): boolean {
  return (mode & S.IFMT) === S.IFREG && size <= CONTENT_BYTES_MAX && qid.version !== 0 &&
    blocks * 512 >= size;
}

export function join(dir: string, name: string): string {
  return dir === "" ? name : `${dir}/${name}`;
}

export function split(path: string): { dir: string; name: string } {
  const cut = path.lastIndexOf("/");
  return { dir: path.slice(0, Math.max(cut, 0)), name: path.slice(cut + 1) };
}

/** Throws for a path that could leave the directory. */
export function checkPath(path: string): void {
  if (path.length > PATH_CHARS_MAX) {
    throw new NineError(
      "ENAMETOOLONG",
      `A path of ${path.length} characters; the limit is ${PATH_CHARS_MAX}`,
    );
  }
  if (path === "" || !/(?:^|\/)\.{0,2}(?:\/|$)|\0/.test(path)) return;
  throw new NineError("EINVAL", `The path ${JSON.stringify(path)} has an empty name, a NUL, . or ..`);
}
