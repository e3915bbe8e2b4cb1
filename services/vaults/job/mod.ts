/**
 * Runs the work of `services/vaults/exchange` in a Worker, which calls back for the vault and the volume. The main isolate loads
 * no cipher and parses no record.
 *
 * @module
 */
export type { Described, Known, Opener, ReadJob, Restored, UpdateJob } from "../exchange/mod.ts";
export { type JobHost, runJob } from "./run_job.ts";
export { incarnationOf, snapshotsDigest, volumeFacts } from "./volume_facts.ts";

export { SpareWorker } from "./spare_worker.ts";
