import { type ChunkReader, decodeDescriptor } from "../chunks/mod.ts";
import type { AbsentRows, IndexWriter } from "../store/mod.ts";
import { ARRIVING_BYTES } from "../store/absent_rows.ts";
import type { Piece } from "../sync/mod.ts";
import { STORED_BYTES_MAX } from "../store/thin_rows.ts";

const STEP_BYTES = 4 * 1024 * 1024;
/** Bounds one search, since a few chunks can make up a sparse file of any size. */
const STEPS_MAX = 256;

/**
 * The contents that a first copy has left to later sessions. They are fetched file by file, in the order of the inode
 * numbers. The table of absent chunks has them too, but by id: in that order, most files would be complete only at the end.
 */
export class ArrivingContents {
  /** All files up to this inode number are complete. */
  #completeUpTo = 0;
  /** Where the first incomplete file last lacked a chunk. */
  #gap = { ino: 0, offset: 0 };

  constructor(
    readonly index: IndexWriter,
    readonly absent: AbsentRows,
    readonly reader: ChunkReader,
    readonly isThin: () => boolean = () => false,
  ) {}

  get isActive(): boolean {
    return this.index.meta(ARRIVING_BYTES) !== undefined;
  }

  /** The top chunks of the current files that are incomplete. A thin folder fetches its large files itself. */
  *incomplete(): Generator<Piece> {
    let areAllComplete = true;
    const bytesMax = this.isThin() ? STORED_BYTES_MAX : Infinity;
    for (const { ino, content } of this.absent.filesAfter(this.#completeUpTo)) {
      const { id, depth, size } = decodeDescriptor(content);
      const top = size <= bytesMax && id && { id, depth, size };
      if (top && (areAllComplete && this.#findsNextGap(ino, top) || this.#lacks(top, 0, size))) {
        areAllComplete = false;
        yield top;
      } else if (areAllComplete) this.#completeUpTo = ino;
    }
  }

  /** Call within a transaction. Versions that only history has may still be absent afterwards. */
  endIfComplete(): void {
    if (this.isActive && this.incomplete().next().done) this.end();
  }

  /** Call within a transaction. */
  end(): void {
    this.index.removeMeta(ARRIVING_BYTES);
  }

  /**
   * Looks for a missing chunk from the last one on. Every commit asks, so searching a large file from its start would take
   * quadratic time. False does not mean that the file is complete.
   */
  #findsNextGap(ino: number, top: Piece): boolean {
    if (top.size <= STEP_BYTES) return false;
    if (this.#gap.ino !== ino) this.#gap = { ino, offset: 0 };
    const gap = this.#gap;
    for (let steps = 0; steps < STEPS_MAX && gap.offset < top.size; steps++) {
      if (this.#lacks(top, gap.offset, gap.offset + STEP_BYTES)) return true;
      gap.offset += STEP_BYTES;
    }
    return false;
  }

  #lacks(top: Piece, start: number, end: number): boolean {
    return !this.reader.lacking(top, start, end).next().done;
  }
}
