import { IDENTITY_XATTR, parseIdentity } from "../../identity.ts";
import { Errno, errnoOf, ignoreErrno, NineError } from "../../../os/mod.ts";
import { O, Qt, S, type U64 } from "../../qid.ts";
import type {
  Created,
  Creation,
  FileServer,
  MaybePromise,
  RequestContext,
} from "../../server/file_server.ts";
import { ioBuffer } from "../../../lib/io/io_buffer.ts";
import { namesOf, splitPath } from "../path.ts";
import { HOLE_BYTES, isZero, type Source } from "../writing.ts";
import { copyAttr, type CopyEntry, type CopyFile, type CopySide, type CopySink } from "./side.ts";
import { type Folder, isSmall, withFolders } from "./small_files.ts";

type Server = FileServer<object, unknown>;

/** Entries of a directory that are asked for at a time. */
const ENTRIES = 1000;
/** Bytes that are moved at a time. */
const PART_BYTES = 512 * 1024;

/** path_resolution(7): more symbolic links than this on one way are a loop. */
const LINKS_MAX = 40;
/** The cache of the last directory needs `process`, which takes 20 ms to load: more than a few files gain. */
const UNCACHED_WALKS = 32;

/** A file server of this process as one end of a copy, without messages in between. */
export function serverSide(server: Server, call: RequestContext): CopySide {
  const spare: Uint8Array[] = [];

  /** The directory that was walked to last, until this turn ends: the files of a copy come directory by directory. */
  let last: { readonly path: string; readonly node: Promise<object> } | undefined;
  let walks = 0;

  function directory(path: string): Promise<object> {
    if (++walks <= UNCACHED_WALKS) return resolve(path, true);
    if (last === undefined) globalThis.process.nextTick(() => last = undefined);
    if (last?.path !== path) last = { path, node: resolve(path, true) };
    return last.node;
  }

  async function walk(path: string, follow = false): Promise<object> {
    const cut = path.lastIndexOf("/");
    const name = path.slice(cut + 1);
    if (cut < 0 || name === "" || name === "." || name === "..") return await resolve(path, follow);
    const node = await server.walk(await directory(path.slice(0, cut)), name, call);
    return follow && (server.qid(node).type & Qt.SYMLINK) !== 0 ? await resolve(path, true) : node;
  }

  async function resolve(path: string, follow: boolean): Promise<object> {
    const root = await server.attach("", call);
    let names = namesOf(path);
    let node = root;
    let links = 0;
    for (let at = 0; at < names.length; at++) {
      node = await server.walk(node, names[at], call);
      if ((server.qid(node).type & Qt.SYMLINK) === 0 || at === names.length - 1 && !follow) continue;
      if (++links > LINKS_MAX) {
        throw new NineError("ELOOP", `More than ${LINKS_MAX} links on the way to ${path}`);
      }
      const target = await server.readlink!(node, call);
      const above = target.startsWith("/") ? [] : names.slice(0, at);
      names = namesOf([...above, target, ...names.slice(at + 1)].join("/"));
      node = root;
      at = -1;
    }
    return node;
  }
  const held = async (path: string, follow?: boolean) =>
    new ServerFile(server, await walk(path, follow), undefined, call, spare);
  const attrOf = async (path: string, follow?: boolean) =>
    copyAttr(await server.getattr(await walk(path, follow), undefined, call));
  const creation = (mode: number): Creation => ({ mode, uid: call.user.name });

  return withFolders(async (path) => serverFolder(server, await walk(path, true), call), {
    stat: (path, follow) => ignoreErrno(["ENOENT"], attrOf(path, follow)),
    async identity(path, follow) {
      await using file = await held(path, follow);
      return await file.identity();
    },
    async *identitiesAbove(path) {
      for (let dir = await walk(path, true);; dir = server.parent(dir)) {
        await using file = new ServerFile(server, dir, undefined, call, spare);
        yield await file.identity();
        if (dir === server.parent(dir)) return;
      }
    },
    async *entries(path) {
      await using dir = await held(path);
      await dir.open(O.RDONLY);
      yield* dir.entries();
    },
    async source(path) {
      const file = await held(path, true);
      return await file.open(O.RDONLY);
    },
    readlink: async (path) => await server.readlink!(await walk(path), call),
    file: held,
    async diskFreeBytes(path) {
      // Only a hint: the write itself reports a full disk.
      const space = await walk(path).then((node) => server.statfs?.(node, call)).catch(() => undefined);
      return space && space.bavail * space.bsize;
    },

    async create(path, mode) {
      const { dir, name } = splitPath(path);
      const what = creation(S.IFREG | mode);
      const { node, handle } = await server.create!(await directory(dir), name, what, O.WRONLY, call);
      return new ServerFile(server, node, { handle }, call, spare);
    },
    async empty(path) {
      const file = await held(path);
      return await file.open(O.WRONLY | O.TRUNC);
    },
    async make(path, { mode, rdev, target }) {
      const { dir, name } = splitPath(path);
      await server.make!(await directory(dir), name, { ...creation(mode), rdev, target }, call);
      last = undefined;
    },
    async link(path, newPath) {
      const { dir, name } = splitPath(newPath);
      await server.link!(await walk(path), await directory(dir), name, call);
    },
    async rename(path, newPath) {
      const { dir, name } = splitPath(newPath);
      await server.rename!(await walk(path), await directory(dir), name, false, call);
      last = undefined;
    },
    async remove(path) {
      await server.remove!(await walk(path), call);
      last = undefined;
    },
  });
}

function serverFolder(server: Server, dir: object, call: RequestContext): Folder {
  server.hold?.(dir);
  return {
    async read(name, into) {
      const node = await server.walk(dir, name, call);
      server.hold?.(node);
      try {
        const attr = copyAttr(await server.getattr(node, undefined, call));
        if (!isSmall(attr)) return { attr };
        const handle = await server.open?.(node, O.RDONLY, call);
        try {
          const read = await server.read!(node, handle, 0, into.subarray(0, attr.size + 1), call);
          if (typeof read === "number") return { attr, count: read };
          into.set(read);
          return { attr, count: read.byteLength };
        } finally {
          await server.close?.(node, handle, call);
        }
      } finally {
        server.drop?.(node);
      }
    },
    async write(name, { mode, bytes, change }) {
      let made: Created<object, unknown>;
      try {
        made = await server.create!(dir, name, { mode: S.IFREG | mode, uid: call.user.name }, O.WRONLY, call);
      } catch {
        // The ordinary copy takes over, and reports a lasting error.
        return false;
      }
      const { node, handle } = made;
      server.hold?.(node);
      try {
        try {
          for (let done = 0; done < bytes.byteLength;) {
            done += await server.write!(node, handle, done, bytes.subarray(done), call);
          }
          await server.setattr?.(node, change, handle, call);
        } finally {
          await server.close?.(node, handle, call);
        }
      } finally {
        server.drop?.(node);
      }
      return true;
    },
    [Symbol.asyncDispose]: () => Promise.resolve(server.drop?.(dir)),
  };
}

/** A node that is held, as a fid does, and open where `opened` is there. */
class ServerFile implements CopySink, Source {
  #at = 0;

  /** `spare` is a pool of buffers that the files of one side share. */
  constructor(
    readonly server: Server,
    readonly node: object,
    public opened: { readonly handle: unknown } | undefined,
    readonly call: RequestContext,
    readonly spare: Uint8Array[],
  ) {
    server.hold?.(node);
  }

  async open(flags: number): Promise<this> {
    try {
      this.opened = { handle: await this.server.open?.(this.node, flags, this.call) };
      return this;
    } catch (thrown) {
      this.server.drop?.(this.node);
      throw thrown;
    }
  }

  attr = async () => copyAttr(await this.server.getattr(this.node, this.opened?.handle, this.call));
  change: CopyFile["change"] = async (change) =>
    await this.server.setattr?.(this.node, change, this.opened?.handle, this.call);
  sync = async () => await this.server.fsync?.(this.node, this.opened?.handle, false, this.call);
  setXattr: CopyFile["setXattr"] = async (name, value) => {
    if (!this.server.setxattr) {
      throw new NineError("EOPNOTSUPP", "The file server does not support attributes");
    }
    await this.server.setxattr(this.node, name, value, 0, this.call);
  };

  async xattrs(): Promise<Map<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>();
    for (const name of await this.server.listxattr?.(this.node, this.call) ?? []) {
      found.set(name, await this.server.getxattr!(this.node, name, this.call));
    }
    return found;
  }

  async identity(): ReturnType<CopySide["identity"]> {
    try {
      const found = await this.server.getxattr?.(this.node, IDENTITY_XATTR, this.call);
      return found && parseIdentity(new TextDecoder().decode(found));
    } catch (thrown) {
      const errno = errnoOf(thrown);
      if (errno === Errno.ENODATA || errno === Errno.EOPNOTSUPP) return undefined;
      throw thrown;
    }
  }

  async *entries(): AsyncGenerator<CopyEntry> {
    for (let cookie: U64 = 0;;) {
      const { handle } = this.opened!;
      const entries = await this.server.list!(this.node, handle, cookie, ENTRIES, false, this.call);
      if (entries.length === 0) return;
      for (const { name, qid } of entries) {
        yield { name, isDirectory: (qid.type & Qt.DIR) !== 0, id: qid.path };
      }
      cookie = entries[entries.length - 1].cookie;
    }
  }

  async read(into: Uint8Array): Promise<number | null> {
    const read: MaybePromise<number | Uint8Array> = this.server.read!(
      this.node,
      this.opened!.handle,
      this.#at,
      into,
      this.call,
    );
    let count: number;
    if (read instanceof Promise) {
      const bytes = await read as Uint8Array;
      into.set(bytes);
      count = bytes.byteLength;
    } else count = read as number;
    this.#at += count;
    return count === 0 ? null : count;
  }

  async write(
    source: Source,
    { isSparse, onWritten, signal }: Parameters<CopySink["write"]>[1],
  ): Promise<void> {
    const buffer = this.spare.pop() ?? ioBuffer(PART_BYTES);
    const part = isSparse ? buffer.subarray(0, HOLE_BYTES) : buffer;
    this.#at = 0;
    try {
      for (let count = await source.read(part); count !== null; count = await source.read(part)) {
        signal?.throwIfAborted();
        if (!isSparse || !isZero(part, count)) await this.#write(part.subarray(0, count));
        this.#at += count;
        onWritten(count);
      }
    } finally {
      this.spare.push(buffer);
    }
    if (isSparse) await this.change({ size: this.#at });
  }

  async #write(part: Uint8Array): Promise<void> {
    for (let done = 0; done < part.byteLength;) {
      const { handle } = this.opened!;
      done += await this.server.write!(this.node, handle, this.#at + done, part.subarray(done), this.call);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      if (this.opened) await this.server.close?.(this.node, this.opened.handle, this.call);
    } finally {
      this.server.drop?.(this.node);
    }
  }
}
