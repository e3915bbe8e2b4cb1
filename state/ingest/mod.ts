/**
 * Contents first: the reader of a whole file cuts and hashes it into a spool, and the log gets only the table of its chunks.
 *
 * @module
 */
export { bytesOf, entriesOf, spansOf, type TableEntry } from "./chunk_table.ts";
export { type Chunks, SpoolWriter } from "./spool_writer.ts";
export { type LentSpool, LentSpools } from "./lent_spools.ts";
export { BackgroundSpoolWriter } from "./background_spool_writer.ts";
export { type ChunkSource, NO_SPOOL, TableWriter } from "./table_writer.ts";
