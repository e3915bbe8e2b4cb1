/**
 * The node's side of a TypeScript server: the copy of its code, the command that starts its process, and the check of its reports.
 *
 * @module
 */
export { type Code, copyCode, type DenoFolders } from "./copy_code.ts";
export { LUX9_IMPORTS } from "./installation.ts";
export { type DenoCommand, denoCommand, type Permissions } from "./deno_command.ts";
export { makeCache } from "./make_cache.ts";
export { parseReport } from "./parse_report.ts";
export { testCommand } from "./test_command.ts";
export { sourceFiles } from "./source_files.ts";
