import { openSqlite } from "../../lib/sqlite.ts";
import { chunkIds, ID_BYTES, type IdOf, Packs } from "../chunks/mod.ts";
import { realDisk } from "../disk/mod.ts";
import { DATABASE, PACKS } from "../guard/mod.ts";
import { metaOf, rowsOf } from "../store/mod.ts";
import { type ClonedChunk, isThere } from "./cloned_packs.ts";

/** How far packs have arrived: all before `pack`, and that one up to `end`. */
export interface Reached {
  readonly pack: number;
  readonly end: number;
}

/** Verifies a clone's chunks against their ids, in pack order, as the packs arrive. */
export class ContentsCheck implements Disposable {
  readonly #packs: Packs;
  readonly #idOf: IdOf;
  /**
   * Each chunk's id, pack, offset and length, copied out so that no read lock blocks the database's writer.
   */
  readonly #ids: Uint8Array;
  readonly #places: Uint32Array;
  #next = 0;
  /** The ids of chunks whose bytes do not match. */
  readonly damaged: Uint8Array[] = [];

  constructor(folder: string) {
    this.#packs = new Packs(realDisk(folder), PACKS);
    using db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
    const { count } = db.prepare("SELECT count(*) AS count FROM chunk").get() as { count: number };
    this.#idOf = chunkIds(metaOf(db, "key") as Uint8Array);
    this.#ids = new Uint8Array(count * ID_BYTES);
    this.#places = new Uint32Array(count * 3);
    const rows = rowsOf<ClonedChunk>(db, "SELECT id, pack, offset, length FROM chunk ORDER BY pack, offset");
    let at = 0;
    for (const { id, pack, offset, length } of rows) {
      this.#ids.set(id, at * ID_BYTES);
      this.#places.set([pack, offset, length], 3 * at++);
    }
  }

  /** Verifies the chunks up to `reached`. */
  reach(reached: Reached): void {
    for (; this.#next * 3 < this.#places.length; this.#next++) {
      const [pack, offset, length] = this.#places.subarray(3 * this.#next, 3 * this.#next + 3);
      if (pack > reached.pack || pack === reached.pack && offset + length > reached.end) return;
      const id = this.#ids.slice(this.#next * ID_BYTES, (this.#next + 1) * ID_BYTES);
      if (!isThere(this.#packs, { id, pack, offset, length }, this.#idOf)) this.damaged.push(id);
    }
  }

  [Symbol.dispose](): void {
    this.#packs.close();
  }
}
