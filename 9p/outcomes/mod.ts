/**
 * Helpers for code that passes the outcome of a request on to another process. They are not in `../mod.ts`, whose exports
 * are public.
 *
 * @module
 */
export { discardDraft } from "../client/writing.ts";
export { isCancellation, keepLateRead, type LateRead, readAfterLate } from "../server/late_read.ts";
export { REASON_SEPARATOR } from "../wire/codec.ts";
