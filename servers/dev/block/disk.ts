import { canWrite, NineError, reasonOf } from "lux9";
import { c, errno, failure, OPEN, SEEK_END } from "../../../os/libc/mod.ts";
import { openDevice } from "../open_device.ts";
import { type Fields, stateOf } from "../status_files.ts";
import type { DataFile } from "../with_data.ts";

/** A descriptor, and how many open files of clients use it. */
interface Opened {
  readonly fd: number;
  users: number;
}

/** A disk or an image as a file of fixed size. The driver holds it only while a client does. */
export class Disk implements DataFile<Opened> {
  readonly reads = "finite";
  readonly mode: number;
  #lastError: string | undefined;
  /** All writers share it, since the kernel gives a disk exclusively only once. */
  #writable: Opened | undefined;

  constructor(
    readonly path: string,
    readonly mayWrite: boolean,
    readonly setTrouble: (error: string | undefined) => void,
  ) {
    this.mode = mayWrite ? 0o644 : 0o444;
    this.size();
  }

  /** 0 while it cannot be opened. */
  size(): number {
    try {
      const fd = openDevice(this.path, OPEN.RDONLY);
      try {
        this.#lastError = undefined;
        return this.#sizeOf(fd);
      } finally {
        c.close(fd);
      }
    } catch (thrown) {
      this.#lastError = reasonOf(thrown);
      return 0;
    } finally {
      this.setTrouble(this.#lastError);
    }
  }

  open(flags: number): Opened {
    if (!canWrite(flags)) return { fd: openDevice(this.path, OPEN.RDONLY), users: 1 };
    if (!this.mayWrite) {
      throw new NineError("EROFS", `${this.path} is read-only: add the device with --write to change it`);
    }
    // With O_EXCL the kernel refuses a disk that is mounted, and refuses to mount it meanwhile.
    this.#writable ??= { fd: openDevice(this.path, OPEN.RDWR | OPEN.EXCL), users: 0 };
    this.#writable.users++;
    return this.#writable;
  }

  async close(opened: Opened): Promise<void> {
    if (opened === this.#writable && opened.users === 1) {
      // The last close(2) of a disk waits for its unwritten pages, and reports no error.
      try {
        await this.fsync(opened);
      } finally {
        this.#release(opened);
      }
    } else this.#release(opened);
  }

  read({ fd }: Opened, offset: number, into: Uint8Array): number {
    const count = c.pread(fd, into, into.length, offset);
    if (count < 0) throw failure(errno(), `Read ${this.path} at ${offset}`);
    return count;
  }

  write({ fd }: Opened, offset: number, data: Uint8Array): number {
    const size = this.#sizeOf(fd);
    if (offset >= size) throw new NineError("ENOSPC", `${this.path} ends at ${size} bytes, and cannot grow`);
    const count = c.pwrite(fd, data, Math.min(data.length, size - offset), offset);
    if (count < 0) throw failure(errno(), `Write ${this.path} at ${offset}`);
    return count;
  }

  async fsync(opened: Opened): Promise<void> {
    opened.users++;
    try {
      if (await c.fsyncInThread(opened.fd) < 0) {
        throw new NineError("EIO", `${this.path} could not be synced`);
      }
    } finally {
      this.#release(opened);
    }
  }

  status(): Fields {
    const sizeBytes = this.size();
    return { ...stateOf(this.#lastError), device: this.path, sizeBytes, write: this.mayWrite };
  }

  #release(opened: Opened): void {
    if (--opened.users > 0) return;
    if (opened === this.#writable) this.#writable = undefined;
    c.close(opened.fd);
  }

  #sizeOf(fd: number): number {
    const size = Number(c.lseek(fd, 0, SEEK_END));
    if (size < 0) throw failure(errno(), `Find the size of ${this.path}`);
    return size;
  }
}
