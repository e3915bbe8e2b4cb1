import { spaceAt } from "../../../os/libc/disk_space.ts";
import { Errno, errnoOf, ignoreErrno, NineError, SpecificError, syncFile } from "../../../os/mod.ts";
import {
  FOLDER,
  GROUPS,
  HEAD,
  HEADS,
  type LockMode,
  OBJECT,
  OBJECT_BYTES_MAX,
  type ObjectSizes,
  type VaultStore,
} from "./vault_store.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { DiskGate } from "./disk_gate.ts";
import { type DownloadedHead, downloadedHeads, STATE_FILE } from "./downloaded_heads.ts";

/** Objects leave this much of the disk free, or this part of a small one. So a head always fits, and so does the node's own work. */
const RESERVE_BYTES = 64 * 1024 * 1024;
const RESERVE_PART = 1 / 20;
/** On a network share, each size may cost a round trip. */
const SIZES_AT_ONCE = 3;

/** A vault in a folder of this machine. Every call is asynchronous, as the disk may be slow or far away. */
export class FolderStore implements VaultStore {
  #locked: { readonly path: string; readonly mode: LockMode; readonly file?: Deno.FsFile } | undefined;
  #isClosed = false;
  /** As of the last listing of the locked folder. */
  #downloaded: ReadonlyMap<string, DownloadedHead> | undefined;
  /** The lock outlives `close` until the changes that are under way have ended. */
  #changing: Promise<unknown> = Promise.resolve();

  readonly #gate: DiskGate;

  constructor(readonly root: string) {
    this.#gate = DiskGate.of(root);
  }

  get movedMs(): number {
    return this.#gate.watchdog.movedMs;
  }

  folders(): Promise<string[]> {
    return this.#gate.run(() => namesIn(this.root, FOLDER));
  }

  heads(folder: string): Promise<string[]> {
    return this.#gate.run(async () => await this.#headsIn(this.#pathOf(folder)));
  }

  lock(folder: string, mode: LockMode): Promise<void> {
    return this.#gate.run(() => this.#lock(folder, mode));
  }

  async #lock(folder: string, mode: LockMode): Promise<void> {
    if (this.#locked !== undefined) throw new NineError("EINVAL", "A folder of the vault is locked already");
    const path = this.#pathOf(folder);
    if (mode === "create") {
      await Deno.mkdir(path, { recursive: true, mode: 0o700 });
      await syncFile(this.root);
    }
    await Deno.stat(path);
    if (mode === "peek") {
      this.#locked = { path, mode: "read" };
      return;
    }
    const file = mode === "read"
      // A copy on a disk that cannot be written may lack the file.
      ? await ignoreErrno(["ENOENT"], Deno.open(`${path}/lock`))
      : await Deno.open(`${path}/lock`, { write: true, create: true, mode: 0o600 });
    try {
      const isTaken = await file?.tryLock(mode !== "read") ?? true;
      if (!isTaken) throw new NineError("EBUSY", "Another node or command is using the vault");
      if (this.#isClosed) throw new NineError("EPIPE", "The vault is closed");
    } catch (thrown) {
      file?.close();
      throw thrown;
    }
    this.#locked = { path, mode, file };
  }

  async list(group: string): Promise<string[]> {
    const path = this.#folder("read");
    if (group === HEADS) return await this.#gate.run(() => this.#headsIn(path));
    if (!GROUPS.includes(group)) {
      throw new NineError("EINVAL", `${JSON.stringify(group)} is no group of objects`);
    }
    return await ignoreErrno(["ENOENT"], this.#gate.run(() => namesIn(`${path}/${group}`, OBJECT))) ?? [];
  }

  async listSizes(group: string): Promise<ObjectSizes> {
    const sizes: ObjectSizes = new Map();
    await mapConcurrently(await this.list(group), SIZES_AT_ONCE, async (name) => {
      const path = `${this.#parentOf(name, "read")}/${name}`;
      const stat = await ignoreErrno(["ENOENT"], this.#gate.run(() => Deno.lstat(path)));
      // The wrong size makes the audit read an object that has just gone, which tells a loss from an unplugged disk.
      sizes.set(name, stat?.isFile ? stat.size : 0);
    });
    return sizes;
  }

  get(name: string): Promise<Uint8Array | undefined> {
    return this.#gate.run(() => this.#get(name));
  }

  async #get(name: string): Promise<Uint8Array | undefined> {
    const path = `${this.#parentOf(name, "read")}/${name}`;
    const stat = await ignoreErrno(["ENOENT"], Deno.lstat(path));
    if (stat === undefined) {
      if (this.#downloaded?.has(name)) return this.#downloaded.get(name)!.sealed;
      // An unplugged disk has lost nothing.
      if (await ignoreErrno(["ENOENT"], Deno.stat(this.#folder("read")))) return undefined;
      throw new NineError("ENOENT", "The vault's folder is gone: mount its disk");
    }
    // Nothing else was ever written, and a fifo would block.
    if (!stat.isFile || stat.size > OBJECT_BYTES_MAX) return new Uint8Array();
    try {
      return await ignoreErrno(["ENOENT"], Deno.readFile(path));
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EIO) throw thrown;
      // A disk that was pulled out fails this too.
      await syncFile(this.#folder("read"));
      throw new SpecificError("EIO", `The disk cannot read ${path}`, "unreadable-object");
    }
  }

  put(name: string, bytes: Uint8Array): Promise<void> {
    return this.#change(async () => {
      const folder = this.#folder("write");
      const parent = this.#parentOf(name, "write");
      if (bytes.length > OBJECT_BYTES_MAX) {
        throw new NineError("EFBIG", `An object has ${bytes.length} bytes; the limit is ${OBJECT_BYTES_MAX}`);
      }
      if (parent !== folder) {
        await checkRoom(folder, bytes.length);
        if (await ignoreErrno(["EEXIST"], Deno.mkdir(parent, { mode: 0o700 }).then(() => true))) {
          await syncFile(folder);
        }
      }
      const incoming = `${folder}/incoming`;
      await ignoreErrno(["ENOENT"], Deno.remove(incoming));
      {
        using file = await Deno.open(incoming, { write: true, createNew: true, mode: 0o600 });
        for (let done = 0; done < bytes.length;) done += await file.write(bytes.subarray(done));
        await file.sync();
      }
      if (parent !== folder) freeNow(bytes);
      await Deno.rename(incoming, `${parent}/${name}`);
      await syncFile(parent);
    });
  }

  remove(name: string): Promise<void> {
    return this.#change(async () => {
      await ignoreErrno(["ENOENT"], Deno.remove(`${this.#parentOf(name, "write")}/${name}`));
      const downloaded = this.#downloaded?.get(name);
      if (downloaded) await ignoreErrno(["ENOENT"], Deno.remove(downloaded.path));
    });
  }

  drop(): Promise<void> {
    return this.#change(() => Deno.remove(this.#folder("write"), { recursive: true }));
  }

  close(): void {
    const file = this.#locked?.file;
    this.#isClosed = true;
    this.#locked = undefined;
    this.#changing.then(() => file?.close());
  }

  async #headsIn(path: string): Promise<string[]> {
    const files = await namesIn(path, HEAD, STATE_FILE);
    const heads = files.filter((name) => HEAD.test(name));
    const downloaded = heads.length < files.length ? await downloadedHeads(path) : undefined;
    if (path === this.#locked?.path) this.#downloaded = downloaded;
    return [...new Set([...heads, ...downloaded?.keys() ?? []])].sort();
  }

  #change(act: () => Promise<void>): Promise<void> {
    const done = this.#gate.run(async () => await act());
    this.#changing = Promise.allSettled([this.#changing, done]).then(() => {});
    return done;
  }

  #pathOf(folder: string): string {
    if (!FOLDER.test(folder)) {
      throw new NineError("EINVAL", `${JSON.stringify(folder)} is no folder of a vault`);
    }
    return `${this.root}/${folder}`;
  }

  #folder(use: "read" | "write"): string {
    if (this.#locked === undefined || use === "write" && this.#locked.mode === "read") {
      throw new NineError("EACCES", `The vault is not locked to ${use}`);
    }
    return this.#locked.path;
  }

  #parentOf(name: string, use: "read" | "write"): string {
    if (HEAD.test(name)) return this.#folder(use);
    if (OBJECT.test(name)) return `${this.#folder(use)}/${name[0]}`;
    throw new NineError("EINVAL", `${JSON.stringify(name)} is no name of an object`);
  }
}

async function namesIn(path: string, ...patterns: RegExp[]): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of Deno.readDir(path)) {
    if (patterns.some((pattern) => pattern.test(name))) names.push(name);
  }
  return names.sort();
}

async function checkRoom(folder: string, bytes: number): Promise<void> {
  const { totalBytes, availableBytes } = await spaceAt(folder);
  const reserve = Math.min(RESERVE_BYTES, totalBytes * RESERVE_PART);
  // Some file systems report no blocks at all.
  if (totalBytes > 0 && availableBytes - bytes < reserve) {
    throw new NineError(
      "ENOSPC",
      "The disk of the vault is full: make room there. A removed file is still stored as history, until lux9 volume purge PATH",
    );
  }
}
