/**
 * A volume as a file server. Requests are answered at once, from the index and the local changes that it
 * still lacks.
 *
 * @module
 */
export { type FileVersion, type FileVersions, HISTORY_XATTR } from "./history.ts";
export { type Moments, MOMENTS_XATTR } from "./moments.ts";
export { withDifferences } from "./differences.ts";
export { Place } from "./place.ts";
export { presentPaths } from "./present_paths.ts";
export { snapshots } from "./snapshots.ts";
export type { Logged } from "../../state/operation/mod.ts";
export type { VolumeStore } from "./store.ts";
export { type Amount, type Limiter, Usage } from "./usage.ts";
export { volume, type VolumeOptions, type VolumeServer } from "./volume.ts";
