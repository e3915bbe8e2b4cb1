/**
 * Keeps a replica and a vault equal, and builds a replica from a vault. It runs in a Worker: `services/vaults/job` starts that.
 *
 * @module
 */
export type { Port, Replica } from "./conversation.ts";
export type { LockedStore } from "../objects/mod.ts";
export { describe, type Described, type Opener, restore, type Restored, type RestoreJob } from "./restore.ts";
export { update } from "./update/update.ts";
export type { UpdateHost, UpdateJob } from "./update/update_job.ts";

export { type Known, type ReadHost, type ReadJob, serveReads } from "./serve_reads.ts";
export { recoverPoints } from "./recover_points.ts";
export { previewPrune, type PrunePreviewJob } from "./preview_prune.ts";
export { scrub, type Scrubbed, type ScrubJob } from "./scrub.ts";
