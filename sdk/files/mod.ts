/**
 * The simple form of a server: files as functions.
 *
 * @module
 */
export {
  type Contents,
  type FileFunctions,
  type Folder,
  folder,
  type Item,
  type Items,
} from "./description.ts";
export { files, OWNER } from "./files.ts";
export { OpenFile } from "./open_file.ts";
export type { SwappableServer } from "./swappable_server.ts";
