import { NineError, reasonOf } from "../../os/mod.ts";
import type { Disk, DiskFile, DiskMapping } from "../disk/mod.ts";

/** A new pack begins when the current one would exceed this size. */
export const PACK_BYTES = 256 << 20;
/** Offsets in a pack have 30 bits. */
const ADOPTED_BYTES_MAX = 512 << 20;
const OPEN_MAX = 64;
/** The disk gets each stretch of this size at once, so that the sync has little left to do. */
const WRITEBACK_BYTES = 4 << 20;

/** Call it after appending `length` bytes at `offset`. It has the disk begin to write the stretch that they completed, if any. */
export function writeBackAppended(file: DiskFile, offset: number, length: number): void {
  const end = offset + length;
  const whole = end - end % WRITEBACK_BYTES;
  if (whole > offset) file.startWriteback?.(whole - WRITEBACK_BYTES, WRITEBACK_BYTES);
}

/** A pack's file name, such as `000001`. */
export function packName(pack: number): string {
  return String(pack).padStart(6, "0");
}

/**
 * Reads the pack files of a chunk store. A pack holds only the bytes of chunks, back to back; the index has
 * their places. Packs are append-only, but unused ranges may become holes.
 */
export class Packs {
  protected readonly disk: Disk;
  protected readonly folder: string;
  /** Open packs, least recently used first. */
  readonly #open = new Map<number, DiskFile>();
  #lastPack = -1;
  #lastFile: DiskFile | undefined;

  constructor(disk: Disk, folder: string) {
    this.disk = disk;
    this.folder = folder;
  }

  /** Fills `into`. Throws ENOENT if the pack is gone (its chunks have moved), and EIO if it is too short. */
  read(pack: number, offset: number, into: Uint8Array): void {
    const got = this.file(pack).pread(into, offset);
    if (got < into.length) {
      throw new NineError(
        "EIO",
        `${this.path(pack)} ends ${into.length - got} bytes before the ${into.length} at ${offset}`,
      );
    }
  }

  /** Maps part of a pack into memory for the kernel to send from. Undefined if the disk cannot map files. */
  map(pack: number, offset: number, length: number): DiskMapping | undefined {
    return this.file(pack).map?.(offset, length);
  }

  list(): number[] {
    return this.disk.list(this.folder).filter((name) => /^\d{6,9}$/.test(name)).map(Number).sort((a, b) =>
      a - b
    );
  }

  /** Closes a pack's file. This frees the space of a pack that was removed. */
  forget(pack: number): void {
    if (pack === this.#lastPack) this.#lastPack = -1;
    this.#open.get(pack)?.close();
    this.#open.delete(pack);
  }

  close(): void {
    for (const pack of [...this.#open.keys()]) this.forget(pack);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  path(pack: number): string {
    return `${this.folder}/${packName(pack)}`;
  }

  protected file(pack: number): DiskFile {
    // Most reads are from the pack that was read last, which is already last in the LRU order.
    if (pack === this.#lastPack) return this.#lastFile!;
    let file = this.#open.get(pack);
    if (file === undefined) {
      if (this.#open.size >= OPEN_MAX) this.forget(this.#open.keys().next().value!);
      file = this.disk.open(this.path(pack));
    } else {
      this.#open.delete(pack);
    }
    this.#open.set(pack, file);
    this.#lastPack = pack;
    this.#lastFile = file;
    return file;
  }
}

interface Dirty {
  readonly file: DiskFile;
  readonly change: number;
}

/** The write position of the packs at some moment. */
export interface PackMark {
  readonly pack: number;
  readonly end: number;
}

/**
 * Writes pack files. Chunks must be durable before the index refers to them: call `sync`, then commit the
 * index.
 */
export class PackWriter extends Packs {
  #packBytes: number;
  #file: DiskFile | undefined;
  #pack: number;
  #end = 0;
  /** Packs with unsynced bytes, each with the number of its last change. */
  readonly #dirty = new Map<number, Dirty>();
  #changes = 0;
  /** How many packs were begun, and how many of them have a durable directory entry. */
  #begun = 1;
  #named = 0;
  #failed: NineError | undefined;

  constructor(disk: Disk, folder: string, { packBytes = PACK_BYTES }: { packBytes?: number } = {}) {
    super(disk, folder);
    this.#packBytes = packBytes;
    disk.makeFolder(folder);
    this.#pack = this.list().at(-1) ?? 0;
  }

  /** The pack that is appended to. It is never removed. */
  get current(): number {
    return this.#pack;
  }

  /** A cache evicts pack by pack, so it needs many small ones. */
  fit(cacheBytes: number | undefined): void {
    this.#packBytes = cacheBytes === undefined
      ? PACK_BYTES
      : Math.min(PACK_BYTES / 4, Math.max(1 << 18, cacheBytes / 64));
  }

  /** Begins a new pack, so that the current one can be collected. */
  roll(): void {
    if (this.#failed !== undefined) throw this.#failed;
    if (this.#file === undefined && this.#pack > 0) this.#resume();
    if (this.#pack > 0) this.#begin();
  }

  /** Writes a chunk. If it throws (ENOSPC), the store is unchanged. */
  append(bytes: Uint8Array): { pack: number; offset: number } {
    if (this.#failed !== undefined) throw this.#failed;
    if (this.#file === undefined && this.#pack > 0) this.#resume();
    if (this.#file === undefined || (this.#end + bytes.length > this.#packBytes && this.#end > 0)) {
      this.#begin();
    }
    const file = this.#file!;
    const offset = this.#end;
    // The next append overwrites any bytes that a failed write leaves past the end.
    file.pwrite(bytes, offset);
    this.#end = offset + bytes.length;
    writeBackAppended(file, offset, bytes.length);
    this.#dirty.set(this.#pack, { file, change: ++this.#changes });
    return { pack: this.#pack, offset };
  }

  /**
   * Makes a durable, finished file the current pack by a hard link, and returns the pack's number. Undefined
   * if `isWorthIt` refuses the file's size, or if the disk has no hard links.
   */
  adopt(path: string, isWorthIt: (size: number) => boolean): number | undefined {
    if (this.#failed !== undefined) throw this.#failed;
    const { disk } = this;
    if (disk.stat === undefined || disk.link === undefined) return undefined;
    const { inode, links, size } = disk.stat(path);
    // The file is already a pack if a crash undid the transaction that adopted it. It must not become two
    // packs: a hole punched in one would also be in the other.
    const isIt = (pack: number) => pack > 0 && disk.stat!(this.path(pack)).inode === inode;
    const adopted = links === 1 ? undefined : isIt(this.#pack) ? this.#pack : this.list().findLast(isIt);
    if (adopted !== undefined) return adopted;
    if (size > ADOPTED_BYTES_MAX || !isWorthIt(size) || !disk.link(path, this.path(this.#pack + 1))) {
      return undefined;
    }
    this.#begin();
    this.#end = size;
    this.#dirty.set(this.#pack, { file: this.#file!, change: ++this.#changes });
    return this.#pack;
  }

  /** The current write position, for `backTo`. */
  mark(): PackMark {
    if (this.#file === undefined && this.#pack > 0) this.#resume();
    return { pack: this.#pack, end: this.#end };
  }

  /**
   * Discards everything appended since the mark. Called after a failed index transaction, so that retries do
   * not fill a nearly full disk with unindexed bytes.
   */
  backTo({ pack, end }: PackMark): void {
    for (; this.#pack > pack; this.#pack--) {
      if (!this.#dirty.has(this.#pack)) this.#file?.close();
      this.#dirty.get(this.#pack)?.file.close();
      this.#dirty.delete(this.#pack);
      this.#file = undefined;
      this.forget(this.#pack);
      this.disk.remove(this.path(this.#pack));
    }
    if (pack === 0) {
      this.#end = 0;
      return;
    }
    this.#file ??= this.#dirty.get(pack)?.file ?? this.disk.open(this.path(pack));
    this.#end = end;
    if (this.#file.size() <= end) return;
    this.#file.truncate(end);
    this.#dirty.set(pack, { file: this.#file, change: ++this.#changes });
  }

  /**
   * Makes all chunks written before the call durable, without blocking. After one failure it always fails.
   */
  async sync(): Promise<void> {
    if (this.#failed !== undefined) throw this.#failed;
    const dirty = [...this.#dirty];
    const begun = this.#begun;
    try {
      await Promise.all(dirty.map(([, { file }]) => file.sync()));
      if (begun > this.#named) await this.disk.syncFolder(this.folder);
    } catch (thrown) {
      throw this.#fail(thrown);
    }
    this.#settle(dirty, begun);
  }

  /** Like `sync`, but blocks. */
  syncBlocking(): void {
    if (this.#failed !== undefined) throw this.#failed;
    const dirty = [...this.#dirty];
    try {
      for (const [, { file }] of dirty) file.syncBlocking();
      if (this.#begun > this.#named) this.disk.syncFolderBlocking(this.folder);
    } catch (thrown) {
      throw this.#fail(thrown);
    }
    this.#settle(dirty, this.#begun);
  }

  /**
   * Removes a pack. The index must durably have no chunk in it. Readers that have the pack open can go on
   * reading.
   */
  remove(pack: number): void {
    if (pack === this.#pack) throw new NineError("EBUSY", `${this.path(pack)} is the pack that grows`);
    this.#dirty.get(pack)?.file.close();
    this.#dirty.delete(pack);
    this.forget(pack);
    this.disk.remove(this.path(pack));
  }

  /**
   * Whether `punch` works on a pack. A file with another hard link, in the log or in a backup, must not
   * change.
   */
  canPunch(pack: number): boolean {
    return this.disk.stat?.(this.path(pack)).links === 1 &&
      this.file(pack).punch?.(this.bytes(pack), 1) === true;
  }

  /**
   * Punches holes and syncs them. The index must durably have no chunk in the ranges. Returns false on
   * failure.
   */
  punch(pack: number, ranges: readonly { readonly offset: number; readonly length: number }[]): boolean {
    const file = this.file(pack);
    const isPunched = ranges.every(({ offset, length }) => file.punch?.(offset, length));
    file.syncBlocking();
    return isPunched;
  }

  override close(): void {
    for (const { file } of this.#dirty.values()) file.close();
    this.#dirty.clear();
    this.#file?.close();
    this.#file = undefined;
    this.#failed ??= new NineError("EBADF", `The packs in ${this.folder} are closed`);
    super.close();
  }

  /** The size of a pack, dead chunks included. */
  bytes(pack: number): number {
    return this.file(pack).size();
  }

  /** The size of a pack without its holes. */
  allocated(pack: number): number {
    return Math.min(this.bytes(pack), this.disk.stat?.(this.path(pack)).allocated ?? Infinity);
  }

  /** Reopens the last pack and appends after all its bytes, indexed or not. */
  #resume(): void {
    const file = this.disk.open(this.path(this.#pack));
    this.#file = file;
    this.#end = file.size();
  }

  #begin(): void {
    const pack = this.#pack + 1;
    const file = this.disk.open(this.path(pack), { create: true });
    if (!this.#dirty.has(this.#pack)) this.#file?.close();
    this.#pack = pack;
    this.#file = file;
    this.#end = 0;
    this.#begun++;
  }

  #settle(
    synced: readonly [number, Dirty][],
    named: number,
  ): void {
    this.#named = Math.max(this.#named, named);
    for (const [pack, { file, change }] of synced) {
      if (this.#dirty.get(pack)?.change !== change) continue;
      this.#dirty.delete(pack);
      if (pack !== this.#pack) file.close();
    }
  }

  /**
   * After a failed sync the kernel may have dropped the dirty pages, so the index must not refer to them. The
   * chunks are written again after a restart.
   */
  #fail(thrown: unknown): NineError {
    const reason = `${reasonOf(thrown)}; the packs accept no writes until they are opened again`;
    return this.#failed ??= new NineError("EIO", reason);
  }
}
