import { type Identity, IDENTITY_XATTR, parseIdentity } from "../identity.ts";
import { ignoreErrno, NineError } from "../../os/mod.ts";
import { O, type Qid, Qt } from "../qid.ts";
import type { Change, LockRequest, StatFs } from "../server/file_server.ts";
import type { Forwarding } from "../server/forwarding.ts";
import type { RemoteAttr } from "./attr.ts";
import type { Client } from "./client.ts";
import { isLost } from "./connection_lost.ts";
import type { NewFile, Opened, RemoteEntry } from "./dialects/verbs.ts";
import { verbsOf } from "./dialects/verbs_of.ts";
import { list } from "./listing.ts";
import { noteRead, pageFor, readBytesPaged, readPaged, writePaged } from "./paged.ts";
import { walk } from "./walk.ts";
import { getxattr, listxattr, setxattr } from "./xattr.ts";

const AT_REMOVEDIR = 0x200;

/**
 * A fid: our name for a remote file, which follows it through renames. Close it, or let `await using` do so. Errors are
 * NineErrors with the server's errno; EOPNOTSUPP where the dialect has no way to say it.
 */
export class RemoteFile implements AsyncDisposable {
  #opened: { readonly flags: number; readonly iounit: number } | undefined;
  #closed = false;

  /** For the client's own use: a fid that is bound already. */
  constructor(readonly client: Client, readonly fid: number, public qid: Qid) {}

  get isOpen(): boolean {
    return this.#opened !== undefined;
  }
  get isDirectory(): boolean {
    return (this.qid.type & Qt.DIR) !== 0;
  }
  /** The flags that it was opened with. */
  get flags(): number {
    return this.#opened?.flags ?? 0;
  }
  /** The most that one read or write may carry, bytes. */
  get iounit(): number {
    return this.#opened?.iounit ?? this.client.iounit;
  }

  /**
   * The file at these names below this one, none of which may be `.`. However many they are.
   *
   * For at most one name, `onSent` may get the file before the reply, to send requests behind the walk. They are EBADF where the
   * walk has failed, or is not done yet.
   */
  walk(
    names: readonly string[],
    signal?: AbortSignal,
    onSent?: (file: RemoteFile) => void,
  ): Promise<RemoteFile> {
    return walk(this, names, signal, onSent);
  }
  /** Another fid of the same file. */
  clone(signal?: AbortSignal): Promise<RemoteFile> {
    return walk(this, [], signal);
  }

  getattr(signal?: AbortSignal): Promise<RemoteAttr> {
    return verbsOf(this.client).getattr(this.fid, signal);
  }
  setattr(change: Change, signal?: AbortSignal): Promise<void> {
    return verbsOf(this.client).setattr(this.fid, this.qid.type, change, signal);
  }

  /** Opens this fid. `flags` are `O` flags. */
  async open(flags: number, signal?: AbortSignal): Promise<this> {
    return this.#became(flags, await verbsOf(this.client).open(this.fid, flags, signal));
  }
  /** Makes a regular file in this directory; this fid becomes the open file. */
  async create(name: string, what: NewFile, flags: number, signal?: AbortSignal): Promise<this> {
    if (this.client.dialect === "9P2000") await this.#checkMissing(name, signal);
    return this.#became(flags, await verbsOf(this.client).create(this.fid, name, what, flags, signal));
  }
  /** open(5) has Tcreate fail for an existing name, but Plan 9's exportfs empties that file instead. */
  async #checkMissing(name: string, signal?: AbortSignal): Promise<void> {
    // A server may report a missing name in words that we do not know, which read as EIO.
    const found = await ignoreErrno(["ENOENT", "EIO"], this.walk([name], signal));
    if (!found) return;
    await found.close(signal);
    throw new NineError("EEXIST", "File exists");
  }
  #became(flags: number, { qid, iounit }: Opened): this {
    const most = this.client.iounit;
    this.qid = qid;
    this.#opened = { flags, iounit: iounit === 0 ? most : Math.min(iounit, most) };
    return this;
  }

  /** Makes a directory, symbolic link, device, fifo or socket in this directory. */
  make(name: string, what: NewFile, signal?: AbortSignal): Promise<void> {
    const make = (): Promise<void> =>
      this.#withSpare(signal, (fid) => verbsOf(this.client).make(fid, name, what, signal));
    return this.client.dialect === "9P2000" ? this.#checkMissing(name, signal).then(make) : make();
  }
  /** Gives `file` another name, in this directory. */
  link(file: RemoteFile, name: string, signal?: AbortSignal): Promise<void> {
    return this.#withSpare(signal, (fid) => verbsOf(this.client).link(file.fid, fid, name, signal));
  }
  /** With a fid that may be spent on making something. .L needs none, and sends at once. */
  async #withSpare(signal: AbortSignal | undefined, make: (fid: number) => Promise<void>): Promise<void> {
    if (this.client.dialect === "9P2000.L") return await make(this.fid);
    const spare = await this.clone(signal);
    try {
      await make(spare.fid);
    } finally {
      spare.letGo();
    }
  }

  /** Removes the file; the fid is closed in any case. */
  async remove(signal?: AbortSignal): Promise<void> {
    this.#closed = true;
    let isGone = true;
    try {
      await this.client.rpc("Tremove", { fid: this.fid }, signal);
    } catch (thrown) {
      // After a cancelled removal the fid may still be there.
      isGone = !signal?.aborted && !this.client.isSuspended;
      throw thrown;
    } finally {
      if (isGone) this.client.fids.give(this.fid);
      else this.client.clunk(this.fid).catch(() => {});
    }
  }

  /** Removes a name from this directory, by Tunlinkat of 9P2000.L. */
  async unlink(name: string, isDirectory: boolean, signal?: AbortSignal): Promise<void> {
    await this.client.rpc(
      "Tunlinkat",
      { dirfd: this.fid, name, flags: isDirectory ? AT_REMOVEDIR : 0 },
      signal,
    );
  }

  readlink(signal?: AbortSignal): Promise<string> {
    return verbsOf(this.client).readlink(this.fid, signal);
  }
  statfs(signal?: AbortSignal): Promise<StatFs> {
    return verbsOf(this.client).statfs(this.fid, signal);
  }
  /** Resolves when what was written is durable. */
  fsync(dataOnly?: boolean, signal?: AbortSignal): Promise<void> {
    return verbsOf(this.client).fsync(this.fid, dataOnly ?? false, signal);
  }
  /** Takes or gives back a lock; false while another owner's is in the way. */
  lock(lock: LockRequest, signal?: AbortSignal): Promise<boolean> {
    return verbsOf(this.client).lock(this.fid, lock, signal);
  }
  /** The lock that is in the way of this one, if there is one. */
  getlock(lock: LockRequest, signal?: AbortSignal): Promise<LockRequest | undefined> {
    return verbsOf(this.client).getlock(this.fid, lock, signal);
  }

  getxattr(name: string, signal?: AbortSignal): Promise<Uint8Array> {
    return getxattr(this, name, signal);
  }
  listxattr(signal?: AbortSignal): Promise<string[]> {
    return listxattr(this, signal);
  }
  /** `value` is null to remove. `flags`: 1 XATTR_CREATE (EEXIST), 2 XATTR_REPLACE (ENODATA). */
  setxattr(name: string, value: Uint8Array | null, flags?: number, signal?: AbortSignal): Promise<void> {
    return setxattr(this, name, value, flags ?? 0, signal);
  }

  /** Which file it is, on whatever server it is looked at; undefined where the server does not say. */
  async identity(signal?: AbortSignal): Promise<Identity | undefined> {
    const bytes = await ignoreErrno(["ENODATA", "EOPNOTSUPP"], this.getxattr(IDENTITY_XATTR, signal));
    const found = bytes && parseIdentity(new TextDecoder().decode(bytes));
    return found && { ...found, qidPath: this.qid.path };
  }

  /** The entries of this open directory from the start. One listing at a time. */
  list(signal?: AbortSignal): AsyncGenerator<RemoteEntry> {
    return list(this, signal);
  }

  /** One request: up to `into.length` and `iounit` bytes at `offset`. The number read; 0 at the end. */
  read(offset: number, into: Uint8Array, signal?: AbortSignal): Promise<number> {
    const count = Math.min(into.byteLength, this.iounit);
    const page = pageFor(this, "read", count);
    if (page) return readPaged(this, page, offset, into.subarray(0, count), signal);
    return this.client.call("Tread", { fid: this.fid, offset, count }, ({ data }) => {
      if (data.byteLength > count) throw tooMuch("read", data.byteLength, count);
      noteRead(this, data.byteLength);
      into.set(data);
      return data.byteLength;
    }, signal);
  }
  /** The same into a new array of just the bytes that there were, or as a view of a page that `forwarding` keeps. */
  readBytes(
    offset: number,
    most: number,
    signal?: AbortSignal,
    forwarding?: Forwarding,
  ): Promise<Uint8Array> {
    const count = Math.min(most, this.iounit);
    const page = pageFor(this, "read", count);
    if (page) return readBytesPaged(this, page, { offset, count }, signal, forwarding);
    return this.client.call("Tread", { fid: this.fid, offset, count }, ({ data }) => {
      if (data.byteLength > count) throw tooMuch("read", data.byteLength, count);
      noteRead(this, data.byteLength);
      return forwarding?.copy(data) ?? data.slice();
    }, signal);
  }
  /**
   * One request: up to `iounit` bytes of `data`. The number written, at least one. `data` is copied before this returns
   * its promise where `client.isReady`; else it must stay as it is until the promise settles.
   */
  async write(offset: number, data: Uint8Array, signal?: AbortSignal): Promise<number> {
    const part = data.byteLength > this.iounit ? data.subarray(0, this.iounit) : data;
    const page = pageFor(this, "write", part.byteLength);
    const { count } = page
      ? await writePaged(this, page, offset, part, signal)
      : await this.client.rpc("Twrite", { fid: this.fid, offset, data: part }, signal);
    if (count > part.byteLength) throw tooMuch("write", count, part.byteLength);
    if (count === 0 && part.byteLength > 0) {
      throw new NineError("EIO", `The server wrote nothing of ${part.byteLength} bytes and gave no reason`);
    }
    return count;
  }
  /** Whether writes go to the end whatever their offset is. */
  get appends(): boolean {
    return (this.qid.type & Qt.APPEND) !== 0 || (this.flags & O.APPEND) !== 0;
  }

  /**
   * Clunks the fid. Throws what the server says to that; twice is harmless, and so is a connection that has gone. The
   * signal ends the waiting only, as in `Client.clunk`.
   */
  async close(signal?: AbortSignal): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    try {
      await this.client.clunk(this.fid, signal);
    } catch (thrown) {
      if (!isLost(this.client, thrown)) throw thrown;
    }
  }

  /** Clunks without waiting, and ignores errors. */
  letGo(): void {
    this.close().catch(() => {});
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function tooMuch(what: string, count: number, asked: number): NineError {
  return new NineError("EPROTO", `The server answered ${count} bytes to a ${what} of ${asked}`);
}
