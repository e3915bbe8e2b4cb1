/**
 * The module `"lux9"`: all that a server needs. docs/how-to/servers.md shows how to write one, and
 * docs/reference/library.md has an example that needs no node.
 *
 * @module
 */
export * from "../9p/mod.ts";
export { quoteWord, splitWords } from "../lib/text/words.ts";
export { connect } from "./connect.ts";
export {
  type Contents,
  type Document,
  document,
  type DocumentFunctions,
  type FileFunctions,
  files,
  type Folder,
  folder,
  type FolderFunctions,
  type Item,
  type Items,
  type SwappableServer,
} from "./files/mod.ts";
export type { Context, ServerModule } from "./server_module.ts";
export { Database } from "./database.ts";
export { numberOptions } from "./number_options.ts";
export { Reserve } from "./reserve.ts";
