/**
 * A volume's chunk store: content-defined chunking, with deduplication.
 *
 * @module
 */
export { appendToTail, fitsTail, splitTail } from "./append.ts";
export { VerifiedChunks } from "./verified_chunks.ts";
export { chunkIds, chunkSum, ID_BYTES, type IdOf, isSameId } from "./chunk_id.ts";
export {
  type ChunkIndex,
  type ChunkLocation,
  isExternal,
  type PackContents,
  type PlacedChunk,
} from "./chunk_index.ts";
export { type Collected, copyLive, liveBytes, orphanPacks, unusedRanges } from "./collect.ts";
export { CHUNK_AVERAGE, CHUNK_MAX, CHUNK_MIN, cutPoint, type GearTable, gearTable } from "./cut.ts";
export { Cutter, HOLE_MIN } from "./cutter.ts";
export { decodeDescriptor, type Descriptor, EMPTY, encodeDescriptor, isDescriptorOf } from "./descriptor.ts";
export { List } from "./list.ts";
export { PACK_BYTES, type PackMark, packName, Packs, PackWriter, writeBackAppended } from "./packs.ts";
export { ChunkReader, Content } from "./chunk_reader.ts";
export { recut } from "./recut.ts";
export { type ChunkSink, ChunkStore, ContentBuilder } from "./chunk_store.ts";
