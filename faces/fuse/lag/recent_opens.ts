import type { Inode } from "../inodes.ts";
import type { OpenFile } from "../open_file.ts";

/** How long after its real open a file may be used again, and how long a missing name stays missing. */
export const LAG_SEC = 1;
const PARKED_MAX = 256;

interface Parked {
  readonly file: OpenFile;
  readonly timer: ReturnType<typeof setTimeout>;
}

/** Keeps files that were opened for reading open a moment longer. A compiler's next open of a header then needs no round trip. */
export class RecentOpens {
  readonly #opened = new WeakMap<OpenFile, { readonly untilMs: number; readonly writes: number }>();
  readonly #parked = new Map<Inode, Parked[]>();
  #count = 0;

  constructor(readonly close: (file: OpenFile) => void) {}

  /** Records a stored file that the server has just opened for reading. */
  add(file: OpenFile): void {
    this.#opened.set(file, { untilMs: performance.now() + LAG_SEC * 1000, writes: file.inode.writes });
  }

  /** Takes a file that its program has closed. False if it has to be closed now. */
  park(file: OpenFile): boolean {
    const leftMs = this.#leftMs(file);
    if (leftMs <= 0 || this.#count >= PARKED_MAX) return false;
    const timer = setTimeout(() => {
      this.#remove(file);
      this.close(file);
    }, leftMs);
    this.#parked.getOrInsert(file.inode, []).push({ file, timer });
    this.#count++;
    return true;
  }

  /** A parked file of an inode whose cached pages are still right. */
  take(inode: Inode): OpenFile | undefined {
    const { file } = this.#parked.get(inode)?.find(({ file }) => this.#leftMs(file) > 0) ?? {};
    if (file) this.#remove(file);
    return file;
  }

  #leftMs(file: OpenFile): number {
    const opened = this.#opened.get(file);
    const isUnchanged = opened?.writes === file.inode.writes && file.inode.pagesOf !== undefined;
    return isUnchanged ? opened.untilMs - performance.now() : 0;
  }

  #remove(file: OpenFile): void {
    const all = this.#parked.get(file.inode)!;
    const [{ timer }] = all.splice(all.findIndex((one) => one.file === file), 1);
    clearTimeout(timer);
    if (all.length === 0) this.#parked.delete(file.inode);
    this.#count--;
  }
}
