/**
 * The shared memory of page exchange: a pool for each instance of a server, and the server's mapping of it. `lib/pages/page.ts` has
 * the rule of ownership, and 9p/ the messages.
 *
 * @module
 */
export { mapPages } from "./map_pages.ts";
export type { PagePool } from "./page_pool.ts";
export { type PageCounts, PagePools } from "./page_pools.ts";
