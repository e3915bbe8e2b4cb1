/**
 * The observer: `/health.json` has a node's facts, and pure checks turn them and the error log into the findings of `/advice`.
 *
 * @module
 */
export { adviceFiles } from "./advice_files.ts";
export type { FileSample, Health, VolumeHealth } from "./health.ts";
