import type { Fid } from "../../fid.ts";
import type { Attr } from "../../file_server.ts";

/** The inode of each fid that stands for a file. Directories have none. */
export const inodes = new WeakMap<Fid, KernelInode>();

/** 9pfuse lets the kernel keep attributes for a second. The rest allows for their way there. */
const CACHED_MS = 1100;
const EARLIER_SIZES_MAX = 64;

/**
 * The attributes that the kernel behind 9pfuse has of one file. 9pfuse has an unopened fid for each inode, and clones it for
 * each open, so a fid shares this record with its clones.
 */
export class KernelInode {
  /** The numbers of the clones that were opened, oldest first. Some may have been clunked since. */
  opens: number[] = [];
  /** The kernel appends at this length, even after its attributes have expired. */
  size: number | undefined;
  /** The name by which the kernel found the file. */
  name: string | undefined;
  /** It was looked up just after an open of its name was refused, so its first open may be the kernel's last attempt. */
  followsRefusal = false;
  /** Its server gave no length for it, as for a status file or a stream. */
  lacksLength = false;
  /** Lengths that a Tstat has replaced. The kernel may have chosen an offset before the reply, or dropped the reply. */
  #earlierSizes: number[] = [];
  #attr: Pick<Attr, "mode" | "mtimeSec"> | undefined;
  #expiresMs = 0;

  /** For how long `fstat` will still be answered without a request. */
  get leftMs(): number {
    return this.#expiresMs - performance.now();
  }

  /** The mode of the file that was last described, with the type that 9P2000 could not pass on. */
  get mode(): number | undefined {
    return this.#attr?.mode;
  }

  /** Whether an append can arrive at this offset. */
  mayAppendAt(offset: number): boolean {
    return offset === this.size || this.#earlierSizes.includes(offset);
  }

  sent({ size, mode, mtimeSec }: Attr): void {
    if (this.size !== undefined && size !== this.size) {
      this.#earlierSizes = size > this.size
        ? [...this.#earlierSizes, this.size].slice(-EARLIER_SIZES_MAX)
        : [];
    }
    this.size = size;
    this.#attr = { mode, mtimeSec };
    this.#expiresMs = performance.now() + CACHED_MS;
  }

  /** A read outdates the access time, so the next `fstat` asks again (fuse_invalidate_atime in Linux's fs/fuse). */
  read(): void {
    this.#expiresMs = 0;
  }

  wrote(end: number): void {
    this.#expiresMs = 0;
    if (this.size !== undefined) this.size = Math.max(this.size, end);
    if (this.#earlierSizes.length === 0) return;
    this.#earlierSizes = this.#earlierSizes.map((size) => Math.max(size, end)).filter((size) =>
      size !== this.size
    );
  }

  matches({ size, mode, mtimeSec }: Attr): boolean {
    return size === this.size && mode === this.#attr?.mode && mtimeSec === this.#attr.mtimeSec;
  }
}
