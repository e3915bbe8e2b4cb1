/**
 * Runs the command of `lock` and `once`.
 *
 * @module
 */
export { callerOf } from "./caller.ts";
export { Job, NOT_STARTED } from "./job.ts";
export { uptimeMs } from "./uptime.ts";
