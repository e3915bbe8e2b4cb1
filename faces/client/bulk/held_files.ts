import { copiedMode, O, Qt, S } from "../../../9p/client_only.ts";
import type { Attr, Change, Entry, FileServer, MaybePromise, RequestContext } from "../../../9p/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { type Attributes, type BulkEntry, CONTENT_BYTES_MAX, type NewEntry } from "./bulk.ts";
import { join, split } from "./paths.ts";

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

  constructor(readonly server: FileServer<object>, readonly root: object, readonly call: RequestContext) {}

  /** Call before other clients get a turn, who may move the directory. */
  forget(): void {
    if (this.#last) this.server.drop?.(this.#last.node);
    this.#last = undefined;
  }

  /** The node is held until the next call, or `forget`. */
  directory(path: string): MaybePromise<object> {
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

  async at<T>(path: string, use: (node: object) => MaybePromise<T>): Promise<T> {
    const { dir, name } = split(path);
    const node = path === "" ? this.root : await this.server.walk(await this.directory(dir), name, this.call);
    this.server.hold?.(node);
    try {
      return await use(node);
    } finally {
      this.server.drop?.(node);
    }
  }

  async #reading<T>(node: object, use: (handle: unknown) => MaybePromise<T>): Promise<T> {
    const handle = await this.server.open?.(node, O.RDONLY, this.call);
    try {
      return await use(handle);
    } finally {
      await this.server.close?.(node, handle, this.call);
    }
  }

  /** All names of a directory. `yieldIfDue` is awaited between pages. */
  names(path: string, yieldIfDue: () => MaybePromise<void>): Promise<Pick<Entry, "name" | "qid">[]> {
    return this.at(path, (dir) => {
      if (!(this.server.qid(dir).type & Qt.DIR)) {
        throw new NineError("ENOTDIR", `${JSON.stringify(path)} is not a directory`);
      }
      return this.#reading(dir, async (handle) => {
        const names = new Map<string, Entry>();
        for (let cookie: Entry["cookie"] = 0;; await yieldIfDue()) {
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

  describe(path: string): Promise<BulkEntry> {
    return this.at(path, async (node) => {
      const attr = await this.server.getattr(node, undefined, this.call);
      return {
        path,
        mode: copiedMode(attr),
        size: attr.size,
        atime: { sec: attr.atimeSec, nsec: attr.atimeNsec },
        mtime: { sec: attr.mtimeSec, nsec: attr.mtimeNsec },
        target: (attr.mode & S.IFMT) === S.IFLNK ? await this.server.readlink!(node, this.call) : undefined,
        bytes: isSmall(attr) ? await this.#contents(node, attr) : undefined,
      };
    });
  }

  /** Asks for one byte more than the size, to notice a file that has grown. */
  async #contents(node: object, { size, qid }: Attr): Promise<Uint8Array | undefined> {
    if (this.#skips > 0) {
      this.#skips--;
      return undefined;
    }
    if (this.#slab.byteLength <= size) this.#slab = new Uint8Array(SLAB_BYTES);
    const into = this.#slab.subarray(0, size + 1);
    try {
      const read = await this.#reading<number | Uint8Array>(
        node,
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
  #timed<T>(read: MaybePromise<T>): MaybePromise<T> {
    if (!(read instanceof Promise)) return read;
    const beganMs = performance.now();
    return read.finally(() => this.#skips = performance.now() - beganMs > SLOW_READ_MS ? SKIPPED_FILES : 0);
  }

  async create(path: string, entry: NewEntry): Promise<void> {
    const { server, call } = this;
    const { mode, target, bytes } = entry;
    const type = mode & S.IFMT;
    if (type !== S.IFREG && type !== S.IFDIR && type !== S.IFLNK) {
      throw new NineError(
        "EINVAL",
        `The type 0o${type.toString(8)}; allowed: file, directory, symbolic link`,
      );
    }
    const { dir: above, name } = split(path);
    const dir = await this.directory(above);
    const uid = call.user.name;
    if (type !== S.IFREG) {
      await server.make!(dir, name, { mode, uid, target }, call);
      if (entry.atime || entry.mtime) await this.change(path, entry);
      return;
    }
    let isStored = false;
    // For other users, a policy may allow the creation and deny the times.
    const whole = bytes && mode & 0o200 && call.user.standing === "owner"
      ? { bytes, atime: entry.atime, mtime: entry.mtime, stored: () => void (isStored = true) }
      : undefined;
    const { node, handle } = await server.create!(
      dir,
      name,
      { mode: mode | 0o200, uid, whole },
      O.WRONLY,
      call,
    );
    server.hold?.(node);
    try {
      try {
        // An empty write gives watchers their event.
        if (isStored) {
          await server.write!(node, handle, 0, bytes!.subarray(0, 0), call);
          return;
        }
        for (let done = 0; bytes && done < bytes.byteLength;) {
          const count = await server.write!(node, handle, done, bytes.subarray(done), call);
          if (count === 0) throw new NineError("EIO", "The file server wrote nothing and gave no reason");
          done += count;
        }
        await server.setattr?.(node, changeOf(entry), handle, call);
      } finally {
        await server.close?.(node, handle, call);
      }
    } catch (thrown) {
      await Promise.try(() => server.remove!(node, call)).catch(() => {});
      throw thrown;
    } finally {
      server.drop?.(node);
    }
  }

  change(path: string, attributes: Attributes): Promise<void> {
    return this.at(path, (node) => this.server.setattr?.(node, changeOf(attributes), undefined, this.call));
  }
}

function changeOf({ mode, atime, mtime }: Attributes): Change {
  const change: Change = (mode & S.IFMT) === S.IFLNK ? {} : { mode: mode & 0o7777 };
  if (atime) change.atime = atime;
  if (mtime) change.mtime = mtime;
  return change;
}

function isSmall({ mode, size, qid, blocks }: Attr): boolean {
  return (mode & S.IFMT) === S.IFREG && size <= CONTENT_BYTES_MAX && qid.version !== 0 &&
    blocks * 512 >= size;
}
