/**
 * The files of `/proc`, which show and command the node's services and supervised children.
 *
 * @module
 */
export { procDetails } from "./proc_details.ts";
export { checkOwner, procFiles, procJson, readable } from "./proc_files.ts";
export type { ProcStatus } from "./proc_status.ts";
