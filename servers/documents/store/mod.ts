/**
 * Documents as chunks in a volume.
 *
 * @module
 */
export { Catalog, type Summary } from "./catalog.ts";
export { Documents } from "./documents.ts";
export type { Client } from "./live_document.ts";
export { idInName, isDocumentName } from "./names.ts";
export { Store } from "./store.ts";
export { Watcher } from "./watcher.ts";
