/**
 * Garbage collection of old history, chunks and database pages.
 *
 * @module
 */
export { Collector } from "./collector.ts";
export { FreePages } from "./free_pages.ts";
export { CacheEviction } from "./cache_eviction.ts";
export { mergedContents } from "./merged_contents.ts";
