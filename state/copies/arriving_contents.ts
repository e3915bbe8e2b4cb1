import { type ChunkReader, decodeDescriptor } from "../chunks/mod.ts";
import type { AbsentRows, IndexWriter } from "../store/mod.ts";
import { ARRIVING_BYTES } from "../store/absent_rows.ts";
import type { Piece } from "../sync/mod.ts";

/**
 * The contents that a first copy has left to later sessions. They are fetched file by file, in the order of the inode
 * numbers. The table of absent chunks has them too, but by id: in that order, most files would be complete only at the end.
 */
export class ArrivingContents {
  /** All files up to this inode number are complete. */
  #completeUpTo = 0;

  constructor(readonly index: IndexWriter, readonly absent: AbsentRows, readonly reader: ChunkReader) {}

  get isActive(): boolean {
    return this.index.meta(ARRIVING_BYTES) !== undefined;
  }

  /** The top chunks of the current files that are incomplete. */
  *incomplete(): Generator<Piece> {
    let areAllComplete = true;
    for (const { ino, content } of this.absent.filesAfter(this.#completeUpTo)) {
      const { id, depth, size } = decodeDescriptor(content);
      if (id !== undefined && !this.reader.lacking({ id, depth, size }).next().done) {
        areAllComplete = false;
        yield { id, depth, size };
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
}
