/**
 * Reads the restore points of a vault with the paper key. It runs in the command's own process, and needs no node.
 *
 * @module
 */
export { type Extracted, extractPoint } from "./extract.ts";
export { type IncompleteFile, incompleteFiles, tornFiles } from "./incomplete_files.ts";
export { RestorePoints } from "./restore_points.ts";
export { ContentsLost } from "./file_contents.ts";
