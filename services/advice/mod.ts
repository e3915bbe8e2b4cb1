/**
 * `/health.json` has a node's facts, and pure checks turn them and the error log into findings for `services/overview`.
 *
 * @module
 */
export { capitalized } from "./checks/check.ts";
export type { FileSample, Health, VolumeHealth } from "./health.ts";
export type { Effort } from "./health_gauge.ts";
export { CHECKS, observe } from "./observe.ts";
