/**
 * Results of runs, by key: bounded, kept across restarts.
 *
 * @module
 */
export { type CacheOptions, ResultCache } from "./cache.ts";
export { Result } from "./result.ts";
export { GrowingHash } from "./growing_hash.ts";
export type { Spool } from "./spool.ts";
export { fitNotes, notesOf } from "./notes.ts";
export { ABOUT, type About } from "./trailer.ts";
