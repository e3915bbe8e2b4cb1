import { bytesOfPath } from "../../9p/name_bytes.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { AT, c, errno, OPEN, SYS } from "../../os/libc/mod.ts";
import { Errno } from "../../os/mod.ts";
import { type IdOf, isSameId } from "../chunks/mod.ts";

/** A fifo or a terminal may have taken the file's place. */
const FLAGS = OPEN.RDONLY | OPEN.NOFOLLOW | OPEN.NONBLOCK | OPEN.NOCTTY | OPEN.CLOEXEC;
const STATX_CTIME = 0x80;
/** The offset of `stx_ctime` in `struct statx`, in words of 64 bits. */
const CTIME_WORD = 12;

/** A file of a thin folder, open for a moment: an open file would keep its disk from being unmounted. */
export class SourceFile implements Disposable {
  private constructor(
    readonly fd: number,
    readonly idOf: IdOf,
    readonly onMismatch?: (ctime: string) => void,
  ) {}

  /** Undefined if the file cannot be opened, for whatever reason. `onMismatch` is called for each read that fails. */
  static open(path: string, idOf: IdOf, onMismatch?: (ctime: string) => void): SourceFile | undefined {
    const fd = c.open(cPath(path), FLAGS, 0);
    return fd < 0 ? undefined : new SourceFile(fd, idOf, onMismatch);
  }

  /**
   * Fills `into`, and returns whether the bytes have this id. A CRC would not do: it misses every edit of data that ends
   * in a CRC of its own, as the parts of a PNG do.
   */
  read(id: Uint8Array, offset: number, into: Uint8Array): boolean {
    if (this.#fill(offset, into) && isSameId(this.idOf(into), id)) return true;
    const statx = new BigInt64Array(32);
    if (this.onMismatch && c.statx(SYS.statx, this.fd, cPath(""), AT.EMPTY_PATH, STATX_CTIME, statx) === 0) {
      this.onMismatch(`${statx[CTIME_WORD]}.${BigInt.asUintN(32, statx[CTIME_WORD + 1])}`);
    }
    return false;
  }

  #fill(offset: number, into: Uint8Array): boolean {
    for (let done = 0; done < into.length;) {
      const rest = into.subarray(done) as Uint8Array<ArrayBuffer>;
      const count = c.pread(this.fd, rest, rest.length, offset + done);
      if (count <= 0) return false;
      done += count;
    }
    return true;
  }

  /** Makes the file durable, and returns whether it is. A read-only file system has nothing to write. */
  sync(): boolean {
    return c.fsync(this.fd) === 0 || errno() === Errno.EINVAL || errno() === Errno.EROFS;
  }

  [Symbol.dispose](): void {
    c.close(this.fd);
  }
}

/** A path for libc. Names that are not UTF-8 get their bytes back. */
export function cPath(path: string): Uint8Array<ArrayBuffer> {
  return concatenate([bytesOfPath(path), new Uint8Array(1)]) as Uint8Array<ArrayBuffer>;
}
