/**
 * The files of `/proc`, which show and command the node's services and supervised children.
 *
 * @module
 */
export { procFiles, procJson } from "./proc_files.ts";
export type { ProcStatus } from "../../node/proc/proc_status.ts";
