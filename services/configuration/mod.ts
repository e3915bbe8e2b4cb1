/**
 * Loaded only when the configuration is inspected or changed.
 *
 * @module
 */
export { configurationFiles } from "./configuration_files.ts";
export { snapshotVolumes } from "./snapshot_volumes.ts";
