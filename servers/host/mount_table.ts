import { Buffer } from "node:buffer";
import { pathOfBytes } from "../../9p/mod.ts";
import { AT, c, errno, failure, OPEN, POLLERR } from "../../os/libc/mod.ts";
import { path } from "./libc/cstring.ts";

/** What is mounted on a folder of this machine. */
export interface Mounted {
  /** Of the mount; given out again once it has gone. */
  readonly id: string;
  /** `major:minor` of the file system. */
  readonly device: string;
  readonly path: string;
  /** As `ext4`, `fuse` or `9p`. */
  readonly type: string;
  readonly source: string;
}

const MOUNTINFO = "/proc/self/mountinfo";
/** The kernel gives a page at a time. */
const PIECE_BYTES = 64 * 1024;

/** What is mounted now, in the order of mounting. No mounted file system is asked for it. */
export function readMounts(): Mounted[] {
  return parseMountinfo(Deno.readFileSync(MOUNTINFO));
}

/** proc_pid_mountinfo(5): `36 35 98:0 /root /mount/point options … - type source options`. */
export function parseMountinfo(table: Uint8Array): Mounted[] {
  return Buffer.from(table).toString("latin1").split("\n").flatMap((line) => {
    const [before, after] = line.split(" - ");
    const [id, , device, , path] = before.split(" ");
    const [type, source] = after?.split(" ") ?? [];
    return path && type ? [{ id, device, path: unescape(path), type, source: unescape(source ?? "") }] : [];
  });
}

/** Blanks and the like stand as `\040`. `text` has a character for each byte; what comes out is a path as it is served. */
function unescape(text: string): string {
  const raw = text.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
  return pathOfBytes(Buffer.from(raw, "latin1")) ?? raw;
}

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
      if (count === 0) return parseMountinfo(Buffer.concat(pieces));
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
