/**
 * The node's side of a TypeScript server: the command that starts its process, and the check of its reports.
 *
 * @module
 */
export { type DenoCommand, denoCommand, type Permissions } from "./deno_command.ts";
export { parseReport } from "./parse_report.ts";
