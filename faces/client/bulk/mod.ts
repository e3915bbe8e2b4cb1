/**
 * Work on many files of one directory tree, without a round trip for each: `Bulk` is the interface, `serverBulk` does the
 * work on a file server, and `openBulk` and `BulkStreams` carry it over one fid (docs/design/9p.md#bulk-transfers).
 *
 * @module
 */
export { type Bulk, type BulkEntry, CONTENT_BYTES_MAX, type Listed } from "./bulk.ts";
export { BulkStreams } from "./bulk_streams.ts";
export { openBulk } from "./remote_bulk.ts";
export { serverBulk } from "./server_bulk.ts";
