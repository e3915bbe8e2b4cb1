import type { Disk, DiskFile, OpenOptions } from "../disk.ts";
import { NineError } from "../../../os/mod.ts";
import { type Random, seeded } from "../random.ts";
import { SimulatedContent } from "./simulated_content.ts";
import { SimulatedFolder } from "./simulated_folder.ts";

type Folder = SimulatedFolder<SimulatedContent>;

export interface SimulatedDiskOptions {
  /** Seeds only the duration of syncs. `powerLoss` takes its own seed. */
  readonly seed?: number;
  /** Free space in bytes. Unlimited by default. */
  readonly free?: number;
}

/**
 * An in-memory disk for tests. `powerLoss` returns the state that survives. The rules are the weakest that
 * still keep the promise of fdatasync(2):
 *
 * - Each sector or page with unsynced writes survives as it was after any one of them, independently of
 *   its neighbours. The unit is 512 or 4096 bytes, chosen once per power loss. One unit may be torn.
 * - A file's size is any that it had since its last sync. Bytes that were never written read as zeros.
 * - A folder's entries are those of any moment since its last sync. So a synced file may be gone if its
 *   folder was not synced, and a removed file may be back.
 * - A sync that is still running at the power loss guarantees nothing.
 */
export class SimulatedDisk implements Disk {
  /** How many bytes can still be added to files. A test may set it, so that the disk fills up or is freed. */
  free: number;
  /** How many of the next file syncs fail. A later power loss loses the writes that they covered. */
  failSyncs = 0;
  readonly #folders = new Map<string, Folder>();
  readonly #random: Random;
  #off = false;

  constructor({ seed = 1, free = Infinity }: SimulatedDiskOptions = {}) {
    this.free = free;
    this.#random = seeded(seed);
    this.#folders.set("", new SimulatedFolder<SimulatedContent>());
  }

  open(path: string, { create = false, exclusive = false }: OpenOptions = {}): DiskFile {
    const { folder, name } = this.#split(path);
    let content = folder.names.get(name);
    if (content !== undefined && exclusive) throw new NineError("EEXIST", `${path} already exists`);
    if (content === undefined) {
      if (!create) throw new NineError("ENOENT", `There is no file ${path}`);
      content = new SimulatedContent();
      folder.change((names) => names.set(name, content!));
    }
    return new SimulatedFile(this, content, path);
  }

  list(folder: string): string[] {
    this.check();
    const inside = folder === "" ? "" : `${folder}/`;
    const folders = [...this.#folders.keys()].filter((path) => path !== "" && path.startsWith(inside))
      .map((path) => path.slice(inside.length)).filter((name) => name !== "" && !name.includes("/"));
    return [...this.#folders.get(folder)?.names.keys() ?? [], ...folders].sort();
  }

  rename(from: string, to: string): void {
    const source = this.#split(from);
    const target = this.#split(to);
    if (source.folder !== target.folder) throw new NineError("EXDEV", `${from} and ${to} are in two folders`);
    const content = source.folder.names.get(source.name);
    if (content === undefined) throw new NineError("ENOENT", `There is no file ${from}`);
    source.folder.change((names) => {
      names.delete(source.name);
      names.set(target.name, content);
    });
  }

  remove(path: string): void {
    const { folder, name } = this.#split(path);
    const content = folder.names.get(name);
    if (content === undefined) throw new NineError("ENOENT", `There is no file ${path}`);
    this.free += content.size;
    folder.change((names) => names.delete(name));
  }

  makeFolder(path: string): void {
    this.check();
    const parts = path.split("/");
    for (let i = 1; i <= parts.length; i++) {
      const above = parts.slice(0, i).join("/");
      if (!this.#folders.has(above)) this.#folders.set(above, new SimulatedFolder<SimulatedContent>());
    }
  }

  async syncFolder(path: string): Promise<void> {
    const folder = this.#folder(path);
    const mark = folder.mark();
    await this.pause();
    folder.keep(mark);
  }

  syncFolderBlocking(path: string): void {
    const folder = this.#folder(path);
    folder.keep(folder.mark());
  }

  /** Returns the disk as it is after a power loss. Every later call on this one throws EIO. */
  powerLoss(seed: number): SimulatedDisk {
    this.#off = true;
    const random = seeded(seed);
    const unit = random.chance(0.5) ? 512 : 4096;
    const after = new SimulatedDisk({ seed });
    const survived = new Map<SimulatedContent, SimulatedContent>();
    for (const [path, folder] of this.#folders) {
      const names = folder.survivors(random);
      for (const [name, content] of names) {
        let copy = survived.get(content);
        if (copy === undefined) survived.set(content, copy = content.afterLoss(random, unit));
        names.set(name, copy);
      }
      after.#folders.set(path, new SimulatedFolder<SimulatedContent>(names));
    }
    return after;
  }

  /** Used by files. Throws after a power loss. */
  check(): void {
    if (this.#off) throw new NineError("EIO", "The simulated disk has lost its power");
  }

  /** Used by files. Simulates the duration of a sync, in microtask turns. */
  async pause(): Promise<void> {
    for (let turns = this.#random.below(8); turns >= 0; turns--) await null;
    this.check();
  }

  #folder(path: string): Folder {
    this.check();
    const folder = this.#folders.get(path);
    if (folder === undefined) throw new NineError("ENOENT", `There is no folder ${path}`);
    return folder;
  }

  #split(path: string): { folder: Folder; name: string } {
    const cut = path.lastIndexOf("/");
    return { folder: this.#folder(path.slice(0, Math.max(0, cut))), name: path.slice(cut + 1) };
  }
}

class SimulatedFile implements DiskFile {
  readonly #disk: SimulatedDisk;
  readonly #content: SimulatedContent;
  readonly #path: string;
  #closed = false;

  constructor(disk: SimulatedDisk, content: SimulatedContent, path: string) {
    this.#disk = disk;
    this.#content = content;
    this.#path = path;
  }

  size(): number {
    this.#check();
    return this.#content.size;
  }

  pread(into: Uint8Array, offset: number): number {
    this.#check();
    return this.#content.read(into, offset);
  }

  pwrite(bytes: Uint8Array, offset: number): void {
    this.#check();
    const before = this.#content.size;
    const fits = Math.min(bytes.length, Math.max(0, before + this.#disk.free - offset));
    if (fits > 0) this.#content.write(bytes.slice(0, fits), offset);
    this.#disk.free -= this.#content.size - before;
    if (fits < bytes.length) {
      throw new NineError(
        "ENOSPC",
        `Write ${bytes.length} bytes at ${offset} of ${this.#path}: room for ${fits}`,
      );
    }
  }

  truncate(size: number): void {
    this.#check();
    const before = this.#content.size;
    if (size - before > this.#disk.free) {
      throw new NineError("ENOSPC", `Make ${this.#path} ${size} bytes long`);
    }
    this.#content.truncate(size);
    this.#disk.free -= size - before;
  }

  async sync(): Promise<void> {
    this.#check();
    const mark = this.#content.mark();
    await this.#disk.pause();
    this.#settle(mark);
  }

  syncBlocking(): void {
    this.#check();
    this.#settle(this.#content.mark());
  }

  close(): void {
    this.#closed = true;
  }

  #settle(mark: number): void {
    if (this.#disk.failSyncs > 0) {
      this.#disk.failSyncs--;
      this.#content.lose(mark);
      throw new NineError("EIO", `Make ${this.#path} durable: the simulated disk was told to fail`);
    }
    this.#content.keep(mark);
  }

  #check(): void {
    this.#disk.check();
    if (this.#closed) throw new NineError("EBADF", `${this.#path} is closed`);
  }
}
