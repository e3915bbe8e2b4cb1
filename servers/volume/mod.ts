/**
 * A volume as a file server. Requests are answered at once, from the index and the local changes that it
 * still lacks.
 *
 * @module
 */
export { type FileVersion, type FileVersions, HISTORY_XATTR } from "./history/history.ts";
export { type Moments, MOMENTS_XATTR } from "./history/moments.ts";
export { withDifferences } from "./history/differences.ts";
export { Dentry } from "./tree/dentry.ts";
export { presentPaths } from "./history/present_paths.ts";
export { withPresentRights } from "./history/with_present_rights.ts";
export { snapshots } from "./history/snapshots.ts";
export type { VolumeStore } from "./store.ts";
export { type Amount, Usage } from "./tree/usage.ts";
export { volume, type VolumeOptions, type VolumeServer } from "./volume.ts";

export { filesAt } from "./history/history.ts";
export { inoAfter } from "./history/lineage.ts";
export { appendChunks } from "./append_chunks.ts";
export { type Authorship, authorshipOf } from "./history/written_here.ts";
