import { bytesOfPath } from "../../9p/name_bytes.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { c, errno, OPEN } from "../../os/libc/mod.ts";
import { Errno } from "../../os/mod.ts";
import { type IdOf, isSameId } from "../chunks/mod.ts";

/** A fifo or a terminal may have taken the file's place. */
const FLAGS = OPEN.RDONLY | OPEN.NOFOLLOW | OPEN.NONBLOCK | OPEN.NOCTTY | OPEN.CLOEXEC;

/** A file of a thin folder, open for a moment: an open file would keep its disk from being unmounted. */
export class SourceFile implements Disposable {
  private constructor(readonly fd: number, readonly idOf: IdOf) {}

  /** Undefined if the file cannot be opened, for whatever reason. */
  static open(path: string, idOf: IdOf): SourceFile | undefined {
    const fd = c.open(cPath(path), FLAGS, 0);
    return fd < 0 ? undefined : new SourceFile(fd, idOf);
  }

  /**
   * Fills `into`, and returns whether the bytes have this id. A CRC would not do: it misses every edit of data that ends
   * in a CRC of its own, as the parts of a PNG do.
   */
  read(id: Uint8Array, offset: number, into: Uint8Array): boolean {
    for (let done = 0; done < into.length;) {
      const rest = into.subarray(done) as Uint8Array<ArrayBuffer>;
      const count = c.pread(this.fd, rest, rest.length, offset + done);
      if (count <= 0) return false;
      done += count;
    }
    return isSameId(this.idOf(into), id);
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
