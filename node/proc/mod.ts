/**
 * The files of `/proc`, which show and command the node's services and supervised children.
 *
 * @module
 */
export { procDetails, procJobs } from "./proc_details.ts";
export { checkOwner, readable } from "./owner_only.ts";
export { procFiles, procJson } from "./proc_files.ts";
export type { ProcStatus } from "./proc_status.ts";
