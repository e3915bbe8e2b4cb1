/**
 * Documents as files.
 *
 * @module
 */
export { Drafts } from "./drafts.ts";
export { Editor } from "./editor.ts";
export { fileServer } from "./file_server.ts";
export { Status } from "./status.ts";
export { documentTree } from "./tree.ts";
