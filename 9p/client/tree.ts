import { Errno, errnoOf, ignoreErrno, NineError } from "../../os/mod.ts";
import { type Address, parseAddress } from "../address.ts";
import { dial } from "../net.ts";
import { NONUNAME } from "../principal.ts";
import { O, S } from "../qid.ts";
import type { Change, StatFs } from "../server/file_server.ts";
import { NOFID } from "../wire/codec.ts";
import type { RemoteAttr } from "./attr.ts";
import { Client, type ClientOptions } from "./client.ts";
import type { NewFile, RemoteEntry } from "./dialects/verbs.ts";
import { RemoteFile } from "./remote_file.ts";
import { namesOf, splitPath } from "./path.ts";
import { moveToFreeName, rename } from "./rename.ts";
import { linkText, resolve } from "./resolve.ts";
import { abandon } from "./walk.ts";
import { type Source, wholeOrDiscarded, writeAll, writeFrom } from "./writing.ts";
import { readWhole } from "./reading.ts";

export interface AttachOptions {
  /** The claimed user name, which the server may ignore. Default: `none`. */
  readonly uname?: string;
  /** Which of the server's trees. Default: "", the only or first one. */
  readonly aname?: string;
  /** The user's number, which wins over the name in .u and .L; ~0 (default) for none. */
  readonly nUname?: number;
  readonly signal?: AbortSignal;
}

interface DialOptions extends ClientOptions, AttachOptions {
  /** Whether errors of a node's hosted servers have the server's text as their message. Default: true. */
  readonly asksForReasons?: boolean;
}

/**
 * A 9P client that works with paths instead of fids.
 *
 * Symbolic links within a path are followed. A link at its end is followed by methods that use contents, such
 * as `open`, but not by those that act on the name, such as `remove`. Every method throws `NineError`, and
 * takes an `AbortSignal` that cancels the request with Tflush.
 *
 * @example
 * ```ts
 * await using tree = await Tree.dial("tcp!127.0.0.1!5640");
 * await tree.writeFile("/data/notes.txt", "Hello\n");
 * for await (const { name } of tree.list("/data")) console.log(name);
 * ```
 */
export class Tree implements AsyncDisposable {
  #ownedClient: Client | undefined;

  private constructor(readonly client: Client, readonly root: RemoteFile) {}

  /** Connects to an address or dial string, and attaches. Closing the tree closes the connection. */
  static async dial(address: Address | string, options: DialOptions = {}): Promise<Tree> {
    const parsed = typeof address === "string" ? parseAddress(address) : address;
    const client = await Client.start(await dial(parsed, options.signal), options);
    try {
      if (options.asksForReasons ?? true) client.askForReasons();
      const tree = await Tree.attach(client, options);
      tree.#ownedClient = client;
      return tree;
    } catch (thrown) {
      await client[Symbol.asyncDispose]();
      throw thrown;
    }
  }

  /** Attaches over an existing client, which other trees may share. Closing the tree leaves it open. */
  static async attach(client: Client, options: AttachOptions = {}): Promise<Tree> {
    const { uname = "none", aname = "", nUname = NONUNAME, signal } = options;
    const fid = client.fids.take();
    try {
      const { qid } = await client.rpc("Tattach", { fid, afid: NOFID, uname, aname, nUname }, signal);
      return new Tree(client, new RemoteFile(client, fid, qid));
    } catch (thrown) {
      abandon(client, fid, signal?.aborted === true);
      throw thrown;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.root.close();
    await this.#ownedClient?.[Symbol.asyncDispose]();
  }

  /** Returns a fid for the file at `path`, without opening it. The caller must close it. */
  walk(
    path: string,
    options?: { follow?: boolean },
    signal?: AbortSignal,
  ): Promise<RemoteFile> {
    return resolve(this.root, path, options?.follow ?? false, signal);
  }

  /** Opens an existing file. `flags` are `O` flags, and the default is to read. */
  async open(path: string, flags?: number, signal?: AbortSignal): Promise<RemoteFile> {
    const open = async () =>
      await closeOnFailure(
        await resolve(this.root, path, true, signal),
        (file) => file.open(flags ?? O.RDONLY, signal),
      );
    // As Linux does: another file may have got the name between the walk and the open.
    return await open().catch((thrown) => errnoOf(thrown) === Errno.ESTALE ? open() : Promise.reject(thrown));
  }

  /** Creates a regular file and opens it. Throws EEXIST if the name is taken. */
  async create(path: string, mode: number, flags: number, signal?: AbortSignal): Promise<RemoteFile> {
    const { dir, name } = splitPath(path);
    return await closeOnFailure(
      await resolve(this.root, dir, true, signal),
      (file) => file.create(name, { mode: S.IFREG | mode }, flags | O.EXCL, signal),
    );
  }

  /** Opens a file for writing: truncates it if it exists, and creates it otherwise. */
  async openOrCreate(path: string, mode?: number, signal?: AbortSignal): Promise<RemoteFile> {
    // Other clients may create or remove the name meanwhile, so this is retried.
    for (let round = 0;; round++) {
      try {
        return await this.open(path, O.WRONLY | O.TRUNC, signal);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      }
      try {
        return await this.create(path, mode ?? 0o666, O.WRONLY, signal);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.EEXIST || round > 0) throw thrown;
      }
    }
  }

  async stat(path: string, options?: { follow?: boolean }, signal?: AbortSignal): Promise<RemoteAttr> {
    await using file = await this.walk(path, options, signal);
    return await file.getattr(signal);
  }
  async setattr(path: string, change: Change, signal?: AbortSignal): Promise<void> {
    await using file = await this.walk(path, {}, signal);
    await file.setattr(change, signal);
  }

  /**
   * Reads a whole file, or throws EFBIG beyond `bytesMax`. Messages that were already taken from a queue are
   * returned despite an abort, since they would otherwise be lost.
   */
  async readFile(path: string, bytesMax?: number, signal?: AbortSignal): Promise<Uint8Array> {
    await using file = await this.open(path, O.RDONLY, signal);
    return await readWhole(file, path, bytesMax, signal);
  }

  /** The whole contents as UTF-8. EFBIG beyond `bytesMax`. */
  async readText(path: string, bytesMax?: number, signal?: AbortSignal): Promise<string> {
    return new TextDecoder().decode(await this.readFile(path, bytesMax, signal));
  }

  /** Replaces the contents, or makes the file. */
  async writeFile(
    path: string,
    data: Uint8Array | string | Source,
    mode?: number,
    signal?: AbortSignal,
  ): Promise<void> {
    await using file = await this.openOrCreate(path, mode, signal);
    const contents = typeof data === "string" ? new TextEncoder().encode(data) : data;
    const writing = contents instanceof Uint8Array
      ? writeAll(file, 0, contents, signal)
      : writeFrom(file, 0, contents, signal);
    await wholeOrDiscarded<unknown>(file, writing, signal);
  }

  /** The entries of a directory, in the server's order. */
  async *list(path: string, signal?: AbortSignal): AsyncGenerator<RemoteEntry> {
    await using dir = await this.open(path, O.RDONLY, signal);
    if (!dir.isDirectory) throw new NineError("ENOTDIR", `${JSON.stringify(path)} is not a directory`);
    yield* dir.list(signal);
  }

  async mkdir(path: string, mode?: number, signal?: AbortSignal): Promise<void> {
    await this.make(path, { mode: S.IFDIR | (mode ?? 0o777) }, signal);
  }
  async symlink(target: string, path: string, signal?: AbortSignal): Promise<void> {
    await this.make(path, { mode: S.IFLNK | 0o777, target }, signal);
  }
  /** Creates a directory, symbolic link, device, fifo or socket. */
  async make(path: string, newFile: NewFile, signal?: AbortSignal): Promise<void> {
    const { dir, name } = splitPath(path);
    await using parent = await resolve(this.root, dir, true, signal);
    await parent.make(name, newFile, signal);
  }
  async link(path: string, newPath: string, signal?: AbortSignal): Promise<void> {
    const { dir, name } = splitPath(newPath);
    await using file = await this.walk(path, {}, signal);
    await using parent = await resolve(this.root, dir, true, signal);
    await parent.link(file, name, signal);
  }
  async readlink(path: string, signal?: AbortSignal): Promise<string> {
    await using file = await this.walk(path, {}, signal);
    return await linkText(file, signal);
  }

  /** Renames a file. Throws EXDEV if the dialect or the server cannot move it to that directory. */
  async rename(path: string, newPath: string, signal?: AbortSignal): Promise<void> {
    const source = splitPath(path);
    const target = splitPath(newPath);
    await using from = await resolve(this.root, source.dir, true, signal);
    await using to = await resolve(this.root, target.dir, true, signal);
    await rename(from, source.name, to, target.name, signal);
  }

  /** Like `rename`, but throws EEXIST if the new name is taken. On other servers than Lux9's, a client may still come in between. */
  async renameToFreeName(path: string, newPath: string, signal?: AbortSignal): Promise<void> {
    const target = splitPath(newPath);
    await using file = await resolve(this.root, path, false, signal);
    await using to = await resolve(this.root, target.dir, true, signal);
    if (await moveToFreeName(file, to, target.name, signal)) return;
    await using taken = await ignoreErrno(["ENOENT"], to.walk([target.name], signal));
    if (taken) throw new NineError("EEXIST", `${JSON.stringify(newPath)} already exists`);
    await this.rename(path, newPath, signal);
  }

  /** Removes a file or an empty directory. */
  async remove(path: string, signal?: AbortSignal): Promise<void> {
    if (namesOf(path).length === 0) throw new NineError("EBUSY", "The root of the tree cannot be removed");
    const file = await this.walk(path, {}, signal);
    await file.remove(signal);
  }

  async statfs(path?: string, signal?: AbortSignal): Promise<StatFs> {
    await using file = await this.walk(path ?? "/", { follow: true }, signal);
    return await file.statfs(signal);
  }
}

/** Closes the fid if opening or creating fails. */
async function closeOnFailure(
  file: RemoteFile,
  openFile: (file: RemoteFile) => Promise<RemoteFile>,
): Promise<RemoteFile> {
  try {
    return await openFile(file);
  } catch (thrown) {
    await file.close().catch(() => {});
    throw thrown;
  }
}
