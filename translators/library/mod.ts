/**
 * The installed modules, their grants and their health.
 *
 * @module
 */
export { Grants } from "./grants.ts";
export { Blocked, Health, type Outcome } from "./health.ts";
export { Library, MODULE_BYTES_MAX } from "./library.ts";
export type { Module } from "./module.ts";
export { checkClockIsChosen, hasRealClock } from "./real_clock.ts";
