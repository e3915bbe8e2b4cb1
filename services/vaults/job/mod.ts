/**
 * Runs the work of `services/vaults/exchange` in a Worker, which calls back for the vault and the volume. The main isolate loads
 * no cipher and parses no record.
 *
 * @module
 */
export type { Described, Opener, Restored, UpdateJob } from "../exchange/mod.ts";
export { runJob } from "./run_job.ts";
export { snapshotsDigest, volumeFacts } from "./volume_facts.ts";
