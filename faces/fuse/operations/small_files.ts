/** Reads a small file right behind its first open, and gives it to the kernel unasked. That saves a request and a round trip. */
import { type Attr, type CachingContext, O } from "../../../9p/mod.ts";
import type { FileSystem } from "../file_system.ts";
import type { Inode } from "../inodes.ts";
import { isMadeUp, isResult, isUnchanged } from "../kernel_cache.ts";
import type { OpenFile } from "../open_file.ts";

const BYTES_MAX = 64 * 1024;

export class SmallFile {
  readonly read: NonNullable<CachingContext["firstRead"]>;
  readonly #attr: Attr;
  readonly #writes: number;

  private constructor({ attr, writes }: Inode) {
    this.#attr = attr;
    this.#writes = writes;
    this.read = { into: new Uint8Array(attr.size), asksForAttr: isResult(attr) };
  }

  /** Undefined unless this open may be read behind. The node must report changes, and a read must not wait for a borrow. */
  static at(fs: FileSystem, inode: Inode, flags: number): SmallFile | undefined {
    const { attr, mayHavePages, opens, dentries } = inode;
    if (flags !== O.RDONLY || mayHavePages || opens.length > 0 || fs.isBorrowed) return undefined;
    if (attr.size === 0 || attr.size > BYTES_MAX) return undefined;
    // An open result never changes.
    if (isMadeUp(attr)) return fs.isNode && isResult(attr) ? new SmallFile(inode) : undefined;
    const dir = dentries.at(-1)?.dir;
    return dir && fs.cache.watchedSec(dir) > 0 ? new SmallFile(inode) : undefined;
  }

  /** The read, unless the file has changed since before it was sent. `attr` came with the open. */
  validRead({ inode }: OpenFile, attr: Attr): Promise<Uint8Array | undefined> | undefined {
    return inode.writes === this.#writes && isUnchanged(this.#attr, attr) ? this.read.bytes : undefined;
  }

  /** Returns whether the kernel has the whole file now. The open never waits for the bytes, which may have to come from another node. */
  push(fs: FileSystem, file: OpenFile, attr: Attr): boolean {
    const { inode } = file;
    const bytes = this.read.arrived;
    if (bytes?.length !== attr.size || !this.validRead(file, attr)) return false;
    if (inode.opens.length > 1 || fs.isBorrowed) return false;
    inode.paddedFrom = bytes.length;
    fs.lengths.told(inode, bytes.length);
    fs.device.store(inode.id, bytes);
    return true;
  }
}
