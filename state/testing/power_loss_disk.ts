import { join } from "node:path";
import { type Disk, type DiskFile, type OpenOptions, type Random, realDisk, seeded } from "../disk/mod.ts";
import type { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { NineError } from "../../os/mod.ts";
import { DATABASE, DATABASE_LOG } from "../volume/mod.ts";

const PAGE = 4096;
/** SQLite syncs the WAL's header whenever it restarts the WAL. */
const WAL_HEADER = 32;

/** The files whose syncs a disk ignores, to check that the simulation notices. */
export type Negligence = "database" | "packs" | "log";

/**
 * One replica's disk, which can lose power. The database and its WAL are real files, since SQLite opens no
 * others; everything else is simulated. SQLite itself syncs the database whenever it writes to it, at a
 * checkpoint. Each unsynced page of the WAL may or may not survive.
 */
export class PowerLossDisk implements Disk {
  readonly #folder: string;
  readonly #real: Disk;
  readonly #simulated: SimulatedDisk;
  /** A `Negligence`. Other values have no effect. */
  readonly #neglects: string | undefined;
  /** The WAL as of its last sync. */
  #wal: Uint8Array<ArrayBuffer>;
  /** The database and WAL at the moment of the power loss. */
  #left: { readonly database: Uint8Array; readonly wal: Uint8Array | undefined } | undefined;
  /** The power fails after this many more calls that write or sync. */
  callsLeft = Infinity;

  constructor(folder: string, simulated: SimulatedDisk, neglects?: string) {
    this.#folder = folder;
    this.#real = realDisk(folder);
    this.#simulated = simulated;
    this.#neglects = neglects;
    this.#wal = this.#read(DATABASE_LOG) ?? new Uint8Array(0);
  }

  get isOff(): boolean {
    return this.#left !== undefined;
  }

  /**
   * Makes every further call fail with EIO, and freezes the files' contents, whatever SQLite does when it is
   * closed.
   */
  turnOff(): void {
    this.#left ??= { database: this.#read(DATABASE) ?? new Uint8Array(0), wal: this.#read(DATABASE_LOG) };
  }

  /**
   * The disk after a restart, for which the database must be closed. Without a seed nothing is lost, as after
   * a killed process. With one, unsynced data may be lost.
   */
  turnOn(lossSeed?: number): PowerLossDisk {
    const { database, wal } = this.#left!;
    const found = lossSeed === undefined ? wal : wal && this.#afterLoss(wal, seeded(lossSeed));
    // Write in place: with a new inode, the volume would look like a copy.
    this.#write(DATABASE, database);
    for (const name of [DATABASE_LOG, `${DATABASE}-shm`]) {
      try {
        Deno.removeSync(join(this.#folder, name));
      } catch (thrown) {
        if (!(thrown instanceof Deno.errors.NotFound)) throw thrown;
      }
    }
    if (found) this.#write(DATABASE_LOG, found);
    const simulated = lossSeed === undefined ? this.#simulated : this.#simulated.powerLoss(lossSeed);
    const next = new PowerLossDisk(this.#folder, simulated, this.#neglects);
    if (lossSeed === undefined) next.#wal = this.#wal;
    return next;
  }

  open(path: string, options?: OpenOptions): DiskFile {
    this.check();
    const file = this.#disk(path).open(path, options);
    const neglected = path === DATABASE_LOG ? "database" : path.slice(0, path.indexOf("/"));
    const isNeglected = neglected === this.#neglects;
    const synced = path === DATABASE_LOG && !isNeglected ? () => this.#keepWal(file) : () => {};
    return new PowerLossFile(this, file, synced, isNeglected);
  }

  list(folder: string): string[] {
    this.check();
    const names = this.#simulated.list(folder);
    if (folder !== "") return names;
    return [...names, ...this.#real.list("").filter((name) => name === DATABASE || name === DATABASE_LOG)]
      .sort();
  }

  rename(from: string, to: string): void {
    this.change();
    this.#simulated.rename(from, to);
  }

  remove(path: string): void {
    this.change();
    this.#disk(path).remove(path);
  }

  makeFolder(path: string): void {
    // Not counted as a write, since it does nothing to an existing folder.
    this.check();
    this.#simulated.makeFolder(path);
  }

  async syncFolder(path: string): Promise<void> {
    this.change();
    await this.#simulated.syncFolder(path);
    this.check();
  }

  syncFolderBlocking(path: string): void {
    this.change();
    this.#simulated.syncFolderBlocking(path);
  }

  /** Files call this before each write or sync. */
  change(): void {
    this.check();
    if (this.callsLeft-- > 0) return;
    this.turnOff();
    this.check();
  }

  check(): void {
    if (this.isOff) throw new NineError("EIO", "The disk of this copy has lost its power");
  }

  #disk(path: string): Disk {
    return path === DATABASE || path === DATABASE_LOG ? this.#real : this.#simulated;
  }

  /** Reuses the buffer if it is large enough, since this runs at every sync. */
  #keepWal(file: DiskFile): void {
    const size = file.size();
    const { buffer } = this.#wal;
    this.#wal = new Uint8Array(size <= buffer.byteLength ? buffer : new ArrayBuffer(2 * size), 0, size);
    file.pread(this.#wal, 0);
  }

  /** Keeps everything that was synced. Of the rest it keeps all, nothing, a prefix, or random pages. */
  #afterLoss(wal: Uint8Array, random: Random): Uint8Array {
    const durable = this.#wal;
    const how = random.below(4);
    // SQLite truncates the WAL only when nothing in it is needed.
    if (how === 0 || wal.length < durable.length) return wal;
    const after = new Uint8Array(wal.length);
    after.set(durable);
    after.set(wal.subarray(0, WAL_HEADER));
    if (how === 1) return after.slice(0, Math.max(durable.length, Math.min(WAL_HEADER, wal.length)));
    const end = how === 2 ? random.below(wal.length + 1) : wal.length;
    for (let at = 0; at < end; at += PAGE) {
      const page = wal.subarray(at, Math.min(at + PAGE, end));
      if (how === 2 || random.chance(0.7)) after.set(page, at);
    }
    return after;
  }

  #read(name: string): Uint8Array<ArrayBuffer> | undefined {
    try {
      return Deno.readFileSync(join(this.#folder, name));
    } catch (thrown) {
      if (thrown instanceof Deno.errors.NotFound) return undefined;
      throw thrown;
    }
  }

  #write(name: string, bytes: Uint8Array): void {
    Deno.writeFileSync(join(this.#folder, name), bytes);
  }
}

class PowerLossFile implements DiskFile {
  readonly #disk: PowerLossDisk;
  readonly #file: DiskFile;
  readonly #synced: () => void;
  readonly #isNeglected: boolean;

  constructor(disk: PowerLossDisk, file: DiskFile, synced: () => void, isNeglected: boolean) {
    this.#disk = disk;
    this.#file = file;
    this.#synced = synced;
    this.#isNeglected = isNeglected;
  }

  size(): number {
    this.#disk.check();
    return this.#file.size();
  }

  pread(into: Uint8Array, offset: number): number {
    this.#disk.check();
    return this.#file.pread(into, offset);
  }

  pwrite(bytes: Uint8Array, offset: number): void {
    this.#disk.change();
    this.#file.pwrite(bytes, offset);
  }

  truncate(size: number): void {
    this.#disk.change();
    this.#file.truncate(size);
  }

  async sync(): Promise<void> {
    this.#disk.change();
    if (!this.#isNeglected) await this.#file.sync();
    this.#disk.check();
    this.#synced();
  }

  syncBlocking(): void {
    this.#disk.change();
    if (!this.#isNeglected) this.#file.syncBlocking();
    this.#synced();
  }

  close(): void {
    this.#file.close();
  }
}
