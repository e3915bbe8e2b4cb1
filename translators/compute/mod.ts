/**
 * Computing: pipelines over files, their results, and what they depend on.
 *
 * @module
 */
export { Compute } from "./compute.ts";
export { type Opened, Output } from "./output.ts";
export { Outputs, type OutputsOptions } from "./outputs.ts";
export { Pipes } from "./pipes.ts";
export { type JobFile, type Peers, stampOf, type StoredOrigin } from "./peers.ts";
export type { TreeWatch } from "./proofs/proof.ts";
export { RemoteRuns } from "./remote/remote_runs.ts";
export { ServedJobs } from "./served/served_jobs.ts";
export { RefusedFolder } from "./views/refused_folder.ts";
export { Views } from "./views/views.ts";
export type { UnseenNote } from "./unseen_notes.ts";
export { EachDirectory } from "./trees/each_directory.ts";
