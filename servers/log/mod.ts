/**
 * The logs: every change as it is made, and the reasons behind one's own errors.
 *
 * @module
 */
export { Feed } from "./feed.ts";
export { type Log, log, type StoredLog } from "./log.ts";
