/**
 * The simple form of a server: files as functions.
 *
 * @module
 */
export {
  type Contents,
  type Document,
  document,
  type DocumentFunctions,
  type FileFunctions,
  type Folder,
  folder,
  type FolderFunctions,
  type Item,
  type Items,
} from "./description.ts";
export { files, OWNER } from "./files.ts";
export { OpenFile } from "./open_file.ts";
export type { SwappableServer } from "./swappable_server.ts";
export {
  keepTemporaryFiles,
  restoreUnsavedFiles,
  type UnsavedFiles,
  unsavedFilesOf,
} from "./unsaved_files.ts";
