/**
 * `/machine`: the status, log and power switch of a machine that is only Lux9.
 *
 * @module
 */
export { machineFiles } from "./machine_files.ts";
