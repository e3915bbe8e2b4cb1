/**
 * The node's side of a TypeScript server: the copy of its code, the command that starts its process, and the check of its reports.
 *
 * @module
 */
export { copyCode, writeCode } from "./copy_code.ts";
export { LUX9_IMPORTS } from "./installation.ts";
export { denoCommand } from "./deno_command.ts";
export { makeCache } from "./make_cache.ts";
export { parseReport } from "./parse_report.ts";
export { readImports } from "./import_maps.ts";
export { linkPackages, lockedFolders } from "./locked_packages.ts";
export { resolveCode } from "./resolve_code.ts";
export { runDenoTests } from "./run_deno_tests.ts";
