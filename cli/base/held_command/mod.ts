/**
 * Runs the command of `lock`, `once` and `borrow`.
 *
 * @module
 */
export { callerOf } from "./caller.ts";
export { Job, NOT_HELD, NOT_STARTED } from "./job.ts";
export { uptimeMs } from "./uptime.ts";
