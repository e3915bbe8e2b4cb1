/**
 * Garbage collection of old history, chunks and database pages.
 *
 * @module
 */
export { Collector, type ExternalSweep } from "./collector.ts";
export { FreePages } from "./free_pages.ts";
export { CacheEviction } from "./cache_eviction.ts";
export { mergedContents } from "./merged_contents.ts";
export { diskUsage } from "./disk_usage.ts";
export { LiveIds } from "./live_ids.ts";
