import { nameOfBytes } from "../../../9p/interface/mod.ts";
import { c, OPEN, POLLIN } from "../../../os/libc/mod.ts";
import { procfd } from "./cstring.ts";

/** Bits of an event's mask, from <linux/inotify.h>. */
export const IN = {
  ACCESS: 0x1,
  MODIFY: 0x2,
  ATTRIB: 0x4,
  CLOSE_WRITE: 0x8,
  MOVED_FROM: 0x40,
  MOVED_TO: 0x80,
  CREATE: 0x100,
  DELETE: 0x200,
  MOVE_SELF: 0x800,
  Q_OVERFLOW: 0x4000,
  IGNORED: 0x8000,
  ONLYDIR: 0x100_0000,
  EXCL_UNLINK: 0x400_0000,
  ONESHOT: 0x8000_0000,
} as const;

export interface InotifyEvent {
  readonly wd: number;
  readonly mask: number;
  /** Empty for the watched directory itself; undefined where 9P has no text for it. */
  readonly name: string | undefined;
}

/** `struct inotify_event { int wd; u32 mask; u32 cookie; u32 len; char name[len]; }` */
const HEADER_BYTES = 16;
const EVENT_BYTES_MAX = HEADER_BYTES + 256;
const bytes = new Uint8Array(new ArrayBuffer(64 * 1024));
const view = new DataView(bytes.buffer);
/** As many as the kernel's queue needs by default: a program that writes all the time must not keep the reader for ever. */
const READS_MAX = 16;

/** An instance of inotify(7). Deno's own watcher cannot be read between two system calls, which is how own changes are told from others. */
export class Inotify {
  readonly #fd: number;
  /** An eventfd, which ends the waiting. */
  readonly #bell: number;
  #waiting: Promise<unknown> | undefined;

  /** Undefined where the user may have no more instances, or the process no more descriptors. */
  static open(): Inotify | undefined {
    const fd = c.inotify_init1(OPEN.NONBLOCK | OPEN.CLOEXEC);
    const bell = c.eventfd(0, OPEN.CLOEXEC);
    if (fd >= 0 && bell >= 0) return new Inotify(fd, bell);
    for (const one of [fd, bell]) if (one >= 0) c.close(one);
    return undefined;
  }

  private constructor(fd: number, bell: number) {
    this.#fd = fd;
    this.#bell = bell;
  }

  get descriptors(): readonly number[] {
    return [this.#fd, this.#bell];
  }

  /** The watch descriptor for the file that `fd` stands for, the same each time; -1 where it cannot be watched. */
  add(fd: number, mask: number): number {
    return c.inotify_add_watch(this.#fd, procfd(fd), mask);
  }

  remove(wd: number): void {
    c.inotify_rm_watch(this.#fd, wd);
  }

  /** Takes the events that are there, without waiting. */
  read(each: (event: InotifyEvent) => void): void {
    for (let reads = 0; reads < READS_MAX; reads++) {
      const length = c.read(this.#fd, bytes, bytes.length);
      for (let at = 0; at < length;) {
        const start = at + HEADER_BYTES;
        const size = view.getUint32(at + 12, true);
        const name = size === 0 ? "" : nameOfBytes(bytes.subarray(start, bytes.indexOf(0, start)));
        each({ wd: view.getInt32(at, true), mask: view.getUint32(at + 4, true), name });
        at = start + size;
      }
      if (length <= bytes.length - EVENT_BYTES_MAX) return;
    }
  }

  /** Resolves when there are events, this is closed, or the time is over. A thread waits meanwhile. */
  async wait(timeoutMs = -1): Promise<void> {
    const pollfds = new Int32Array(new ArrayBuffer(16));
    pollfds.set([this.#fd, POLLIN, this.#bell, POLLIN]);
    await (this.#waiting = c.pollInThread(pollfds, 2, timeoutMs));
    // The thread writes to it until here.
    pollfds.fill(0);
  }

  /** Nothing else may be called afterwards. */
  async close(): Promise<void> {
    c.write(this.#bell, Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0), 8);
    await this.#waiting;
    c.close(this.#bell);
    // The kernel waits until it has freed all watches.
    await c.closeInThread(this.#fd);
  }
}
