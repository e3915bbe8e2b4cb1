import { concatenate } from "../../../lib/concatenate.ts";
import { AT, c, errno, failure, OPEN, POLLERR } from "../../../os/libc/mod.ts";
import { path } from "../libc/cstring.ts";
import { type Mounted, MOUNTINFO, parseMountinfo } from "./mount_table.ts";

/** The kernel gives a page at a time. */
const PIECE_BYTES = 64 * 1024;

/** Tells cheaply whether anything was mounted or unmounted. */
export class MountWatch implements Disposable {
  /** `struct pollfd { int fd; short events; short revents; }` */
  readonly #bytes = new Uint8Array(new ArrayBuffer(8));
  readonly #pollfd = new DataView(this.#bytes.buffer);

  constructor() {
    const fd = c.openat(AT.FDCWD, path(MOUNTINFO), OPEN.CLOEXEC, 0);
    if (fd < 0) throw failure(errno(), `Open ${MOUNTINFO}`);
    this.#pollfd.setInt32(0, fd, true);
  }

  /** Whether the table has changed since the last call. */
  hasChanged(): boolean {
    return c.poll(this.#bytes, 1, 0) > 0 && (this.#pollfd.getInt16(6, true) & POLLERR) !== 0;
  }

  /** The table, without another descriptor: there may be none left. */
  read(): Mounted[] {
    const fd = this.#pollfd.getInt32(0, true);
    const pieces: Uint8Array[] = [];
    for (let at = 0;;) {
      const piece = new Uint8Array(PIECE_BYTES);
      const count = c.pread(fd, piece, piece.length, BigInt(at));
      if (count < 0) throw failure(errno(), `Read ${MOUNTINFO}`);
      if (count === 0) return parseMountinfo(concatenate(pieces));
      pieces.push(piece.subarray(0, count));
      at += count;
    }
  }

  [Symbol.dispose](): void {
    c.close(this.#pollfd.getInt32(0, true));
    // poll(2) passes over negative ones.
    this.#pollfd.setInt32(0, -1, true);
  }
}
