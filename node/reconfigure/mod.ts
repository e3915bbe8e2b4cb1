/**
 * What a node needs only when somebody looks at or changes its configuration.
 *
 * @module
 */
export { configurationFiles } from "./configuration_files.ts";
export { snapshotVolumes } from "./snapshot_volumes.ts";
