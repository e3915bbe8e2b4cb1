import { type AppendChunks, FixedPacker } from "../operation/mod.ts";
import { packEntry } from "./chunk_table.ts";
import type { Chunks } from "./spool_writer.ts";

export type ChunkSource = NonNullable<AppendChunks["source"]>;

/** The spool of chunks that have none. */
export const NO_SPOOL = 0;

/** Like a `SpoolWriter`, for a file of a thin folder: it lists the chunks, and leaves their bytes in the file. */
export class TableWriter {
  /** The length of the chunks since the last `take`. */
  bytes = 0;
  readonly #table = new FixedPacker();

  constructor(readonly source: ChunkSource) {}

  chunk(id: Uint8Array, { length }: Uint8Array): void {
    this.bytes += length;
    packEntry(this.#table, { length, id, sum: 0 });
  }

  hole(length: number): void {
    packEntry(this.#table, { length, id: undefined, sum: 0 });
  }

  take(): Chunks {
    const table = this.#table.packed().slice();
    this.#table.begin();
    this.bytes = 0;
    return { spool: NO_SPOOL, position: 0, table, source: this.source };
  }
}
