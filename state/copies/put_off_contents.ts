import type { ChunkReader } from "../chunks/mod.ts";
import type { Piece } from "../sync/mod.ts";

const LISTS_MAX = 16_384;

/**
 * The large contents whose records were applied before their chunks, as lists in the order of their bytes. The table of
 * absent chunks has them too, but by id: fetched in that order, a file would be scattered over the packs.
 */
export class PutOffContents {
  #lists = new Map<string, Piece>();
  /** The exchange that fetches them. A second one would get the same chunks from its peer. */
  #fetcher: object | undefined;

  constructor(readonly reader: ChunkReader) {}

  add(piece: Piece): void {
    if (piece.depth > 0 && this.#lists.size < LISTS_MAX) this.#lists.set(piece.id.toHex(), piece);
  }

  /**
   * The lists that are still incomplete. Undefined while another exchange has them. An exchange that fills a first copy
   * keeps the others out even if there are none.
   */
  take(fetcher: object, isFirstCopy = false): Piece[] | undefined {
    if (this.#fetcher !== undefined && this.#fetcher !== fetcher) return undefined;
    const before = this.#lists;
    this.#lists = new Map();
    for (const piece of before.values()) {
      for (const part of this.#partsOf(piece)) {
        const { value: first } = this.reader.lacking(part).next();
        if (first && this.reader.isAbsent(first.id)) this.add(part);
      }
    }
    if (this.#lists.size > 0 || isFirstCopy) this.#fetcher = fetcher;
    return [...this.#lists.values()];
  }

  release(fetcher: object): void {
    if (this.#fetcher === fetcher) this.#fetcher = undefined;
  }

  /** A list of lists is split, so that its finished parts are not walked again. */
  #partsOf(piece: Piece): Piece[] {
    try {
      return piece.depth > 1 ? this.reader.list(piece.id, piece.size).list.parts(piece.depth) : [piece];
    } catch {
      // The list has not arrived yet.
      return [piece];
    }
  }
}
