import { chunkSum } from "../chunks/mod.ts";
import type { DiskFile } from "../disk/mod.ts";
import { type AppendChunks, FixedPacker } from "../operation/mod.ts";
import { packEntry } from "./chunk_table.ts";

/** A part of a file that lies in a spool, or in a thin folder. */
export type Chunks = Pick<AppendChunks, "spool" | "position" | "table" | "source">;

/** The disk gets each stretch of this size at once, so that the sync has little left to do. */
const WRITEBACK_BYTES = 4 << 20;

/** Fills a lent spool with the chunks of one file after the other. Any isolate may have one. */
export class SpoolWriter implements Disposable {
  readonly #file: DiskFile;
  readonly #table = new FixedPacker();
  #start = 0;
  #end = 0;
  #writtenBack = 0;

  /** Takes over the file. */
  constructor(readonly spool: number, file: DiskFile) {
    this.#file = file;
  }

  get bytes(): number {
    return this.#end;
  }

  chunk(id: Uint8Array, bytes: Uint8Array): void {
    this.write(bytes);
    this.#end += bytes.length;
    packEntry(this.#table, { length: bytes.length, id, sum: chunkSum(id, bytes) });
  }

  hole(length: number): void {
    packEntry(this.#table, { length, id: undefined, sum: 0 });
  }

  /** The chunks and holes since the last call. */
  take(): Chunks {
    const chunks = { spool: this.spool, position: this.#start, table: this.#table.packed().slice() };
    this.#table.begin();
    this.#start = this.#end;
    return chunks;
  }

  /** Forgets them instead, as for a file that changed while it was read. */
  discard(): void {
    this.#table.begin();
    this.#file.truncate(this.#end = this.#start);
  }

  [Symbol.dispose](): void {
    this.#file.close();
  }

  protected write(bytes: Uint8Array): void {
    this.#file.pwrite(bytes, this.#end);
    this.wroteUpTo(this.#end + bytes.length);
  }

  protected wroteUpTo(end: number): void {
    if (end < this.#writtenBack + WRITEBACK_BYTES) return;
    this.#file.startWriteback?.(this.#writtenBack, WRITEBACK_BYTES);
    this.#writtenBack += WRITEBACK_BYTES;
  }
}
