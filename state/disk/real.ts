import { mkdirSync, renameSync, statSync, unlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  c,
  errno,
  failure,
  FALLOC_FL,
  interrupted,
  listDirectory,
  MAP_SHARED,
  OPEN,
  PROT_READ,
  SEEK_END,
} from "../../os/libc/mod.ts";
import { errnoOf, ignoreErrnoSync, NineError, reasonOf } from "../../os/mod.ts";
import { fileClosed, fileOpened, killPoint } from "../../lib/supervisor/mod.ts";
import type { Disk, DiskFile, DiskMapping, DiskStat, OpenOptions } from "./disk.ts";
import { type Room, roomAt } from "./room.ts";

/** Linux moves at most 0x7ffff000 bytes a call; a round number below it. */
const CALL_MAX = 0x4000_0000;

const encoder = new TextEncoder();

/** The disk below a host folder, which is created if missing. Only the owner can access its files. */
export function realDisk(root: string): Disk {
  const disk = new RealDisk(root);
  disk.makeFolder("");
  return disk;
}

/**
 * Like `realDisk`, but read-only, so that it works on a read-only file system and without write permission.
 * It never creates anything: changes throw EROFS, and `create` opens only existing files.
 */
export function readingDisk(root: string): Disk {
  return new ReadingDisk(root);
}

class RealDisk implements Disk {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  open(path: string, { create = false, exclusive = false }: OpenOptions = {}): DiskFile {
    const full = this.path(path);
    const flags = OPEN.RDWR | OPEN.CLOEXEC | (create ? OPEN.CREAT : 0) | (exclusive ? OPEN.EXCL : 0);
    return new RealFile(openAt(full, flags), full);
  }

  list(folder: string): string[] {
    return ignoreErrnoSync(["ENOENT"], () => listDirectory(this.path(folder)).sort()) ?? [];
  }

  rename(from: string, to: string): void {
    if (dirname(from) !== dirname(to)) throw new NineError("EXDEV", `${from} and ${to} are in two folders`);
    attempt(
      () => renameSync(this.path(from), this.path(to)),
      () => `Rename ${this.path(from)} to ${to}`,
    );
  }

  remove(path: string): void {
    attempt(() => unlinkSync(this.path(path)), () => `Remove ${this.path(path)}`);
  }

  makeFolder(path: string): void {
    const full = this.path(path);
    const first = attempt(
      () => mkdirSync(full, { recursive: true, mode: 0o700 }),
      () => `Make the folder ${full}`,
    );
    if (first === undefined) return;
    // Sync the parent of every new folder, since the parent holds its name.
    for (let made = full;; made = dirname(made)) {
      syncFolderAt(dirname(made));
      if (made === first || made === dirname(made)) return;
    }
  }

  async syncFolder(path: string): Promise<void> {
    const full = this.path(path);
    const fd = openAt(full, OPEN.DIRECTORY | OPEN.CLOEXEC);
    try {
      if (await c.fsyncInThread(fd) < 0) {
        throw new NineError("EIO", `Make the names in ${full} durable: fsync failed`);
      }
    } finally {
      closeFile(fd);
    }
  }

  syncFolderBlocking(path: string): void {
    syncFolderAt(this.path(path));
  }

  link(from: string, to: string): boolean {
    const [source, target] = [from, to].map((path) => encoder.encode(`${this.path(path)}\0`));
    return c.link(source, target) === 0;
  }

  stat(path: string): DiskStat {
    const full = this.path(path);
    const { ino, nlink, size, blocks } = attempt(() => statSync(full), () => `Get the status of ${full}`);
    return { inode: ino, links: nlink, size, allocated: blocks * 512 };
  }

  room(): Room {
    return roomAt(this.#root);
  }

  protected path(path: string): string {
    return join(this.#root, path);
  }
}

class ReadingDisk extends RealDisk {
  override open(path: string, { exclusive = false }: OpenOptions = {}): DiskFile {
    const full = this.path(path);
    if (exclusive) throw onlyRead(`Make ${full}`);
    return new ReadingFile(openAt(full, OPEN.RDONLY | OPEN.CLOEXEC), full);
  }

  override rename(from: string, to: string): never {
    throw onlyRead(`Rename ${this.path(from)} to ${to}`);
  }

  override link(from: string, to: string): never {
    throw onlyRead(`Link ${this.path(from)} to ${to}`);
  }

  override remove(path: string): never {
    throw onlyRead(`Remove ${this.path(path)}`);
  }

  override makeFolder(path: string): never {
    throw onlyRead(`Make the folder ${this.path(path)}`);
  }
}

class RealFile implements DiskFile {
  #fd: number;
  protected readonly path: string;
  #syncing = 0;
  #closing = false;

  constructor(fd: number, path: string) {
    this.#fd = fd;
    this.path = path;
  }

  size(): number {
    const size = Number(c.lseek(this.#open(), 0, SEEK_END));
    if (size < 0) throw failure(errno(), `Get the size of ${this.path}`);
    return size;
  }

  pread(into: Uint8Array, offset: number): number {
    const fd = this.#open();
    let done = 0;
    while (done < into.length) {
      const rest = done === 0 && into.length <= CALL_MAX ? into : into.subarray(done, done + CALL_MAX);
      const size = c.pread(fd, rest as Uint8Array<ArrayBuffer>, rest.length, offset + done);
      if (interrupted(size)) continue;
      if (size < 0) throw failure(errno(), `Read ${into.length} bytes at ${offset} of ${this.path}`);
      if (size === 0) break;
      done += size;
    }
    return done;
  }

  pwrite(bytes: Uint8Array, offset: number): void {
    const fd = this.#open();
    let done = 0;
    while (done < bytes.length) {
      const rest = done === 0 && bytes.length <= CALL_MAX ? bytes : bytes.subarray(done, done + CALL_MAX);
      const size = c.pwrite(fd, rest as Uint8Array<ArrayBuffer>, rest.length, offset + done);
      if (interrupted(size)) continue;
      if (size < 0) throw failure(errno(), `Write ${bytes.length} bytes at ${offset} of ${this.path}`);
      // pwrite(2) wrote nothing and reported no error. Treat that as a full disk.
      if (size === 0) {
        throw new NineError("ENOSPC", `Write ${bytes.length} bytes at ${offset} of ${this.path}`);
      }
      done += size;
    }
  }

  startWriteback(offset: number, length: number): void {
    const SYNC_FILE_RANGE_WRITE = 2;
    c.sync_file_range(this.#open(), offset, length, SYNC_FILE_RANGE_WRITE);
  }

  map(offset: number, length: number): DiskMapping | undefined {
    const pointer = c.mmap(0, length, PROT_READ, MAP_SHARED, this.#open(), offset);
    const address = Number(Deno.UnsafePointer.value(pointer));
    // MAP_FAILED is -1.
    if (pointer === null || address > Number.MAX_SAFE_INTEGER) return undefined;
    return { address, unmap: () => void c.munmap(pointer, length) };
  }

  truncate(size: number): void {
    for (;;) {
      const result = c.ftruncate(this.#open(), size);
      if (interrupted(result)) continue;
      if (result < 0) throw failure(errno(), `Make ${this.path} ${size} bytes long`);
      return;
    }
  }

  punch(offset: number, length: number): boolean {
    return this.#fallocate(FALLOC_FL.PUNCH_HOLE | FALLOC_FL.KEEP_SIZE, offset, length);
  }

  allocate(length: number): boolean {
    return this.#fallocate(FALLOC_FL.KEEP_SIZE, 0, length);
  }

  #fallocate(mode: number, offset: number, length: number): boolean {
    for (;;) {
      const result = c.fallocate(this.#open(), mode, offset, length);
      if (!interrupted(result)) return result === 0;
    }
  }

  async sync(): Promise<void> {
    const fd = this.#open();
    this.#syncing++;
    try {
      if (await c.fdatasyncInThread(fd) < 0) {
        throw new NineError("EIO", `Make ${this.path} durable: fdatasync failed`);
      }
    } finally {
      this.#syncing--;
      if (this.#closing) this.#end();
    }
  }

  syncBlocking(): void {
    if (c.fdatasync(this.#open()) < 0) throw failure(errno(), `Make ${this.path} durable`);
  }

  close(): void {
    this.#closing = true;
    this.#end();
  }

  /**
   * Closing waits for syncs on other threads, or the descriptor's number could be reused for another file.
   */
  #end(): void {
    if (this.#fd < 0 || this.#syncing > 0) return;
    closeFile(this.#fd);
    this.#fd = -1;
  }

  #open(): number {
    killPoint();
    if (this.#closing) throw new NineError("EBADF", `${this.path} is closed`);
    return this.#fd;
  }
}

class ReadingFile extends RealFile {
  override pwrite(bytes: Uint8Array, offset: number): never {
    throw onlyRead(`Write ${bytes.length} bytes at ${offset} of ${this.path}`);
  }

  override truncate(size: number): never {
    throw onlyRead(`Make ${this.path} ${size} bytes long`);
  }
}

function onlyRead(tried: string): NineError {
  return new NineError("EROFS", `${tried}: it is open for reading only`);
}

function openAt(path: string, flags: number): number {
  const name = encoder.encode(path + "\0");
  for (;;) {
    const fd = c.open(name, flags, 0o600);
    if (interrupted(fd)) continue;
    if (fd < 0) throw failure(errno(), `Open ${path}`);
    fileOpened(fd);
    return fd;
  }
}

function closeFile(fd: number): void {
  fileClosed(fd);
  c.close(fd);
}

function syncFolderAt(path: string): void {
  const fd = openAt(path, OPEN.DIRECTORY | OPEN.CLOEXEC);
  try {
    if (c.fsync(fd) < 0) throw failure(errno(), `Make the names in ${path} durable`);
  } finally {
    closeFile(fd);
  }
}

function attempt<T>(call: () => T, tried: () => string): T {
  try {
    return call();
  } catch (thrown) {
    throw withContext(thrown, tried());
  }
}

function withContext(thrown: unknown, tried: string): NineError {
  return new NineError(errnoOf(thrown), `${tried}: ${reasonOf(thrown)}`);
}
