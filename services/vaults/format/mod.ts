/**
 * The bytes of a vault: keys, the sealed head, sealed objects and the catalog of chunks. docs/design/vaults.md describes them.
 *
 * @module
 */
export { type ChunkLengths, type Pack, packCatalog, unpackCatalog } from "./catalog.ts";
export { compressChunk, expandChunk, freeFrame } from "./compression.ts";
export { identityOf, newPaperKey, paperKeyIn, paperRecipient } from "./keys.ts";
export { seal, sealedLength, unseal, unsealAsItIs } from "./seal.ts";
export { checksumOf, type Opened, openHead, sealHead } from "./sealed_head.ts";
