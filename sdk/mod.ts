/**
 * The module `"lux9"`: all that a server needs. docs/servers.md shows how to write one.
 *
 * @module
 */
export * from "../9p/mod.ts";
export { quoteWord, splitWords } from "../servers/ctl/mod.ts";
export type { Context, ServerModule } from "./server_module.ts";
