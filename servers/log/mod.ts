/**
 * The logs: every change as it is made, and the reasons behind one's own errors.
 *
 * @module
 */
export { Feed, jsonLine } from "./feed.ts";
export { type ErrorLine, type EventLine, type Log, log, type LogOptions, type StoredLog } from "./log.ts";
