/**
 * The sealed objects of one volume in a vault: its head, its packs of chunks, and their catalog. It knows no replica.
 *
 * @module
 */
export { Catalog, type PackLocation } from "./catalog.ts";
export { CatalogIndex } from "./catalog_index.ts";
export { Damaged, FULL_BYTES, type LockedStore, Objects } from "./objects.ts";
export { OpenPacks } from "./open_packs.ts";
export { readInOrder } from "./read_in_order.ts";
export { findHead, type FoundHead, hasObjects, OpenVault } from "./open_vault.ts";
export { idOfKey, keyOf, partsOf, StoredChunks } from "./stored_chunks.ts";
export { forgetReplacedPacks, replacedPacks } from "./replaced_packs.ts";
