/**
 * Keeps a volume's documents and its index in step: local operations, remote records, forks of an author,
 * conflict files and compaction.
 *
 * @module
 */
export { FLAGS_XATTR, flagsOf } from "./attributes.ts";
export { giveWay } from "./author_fork.ts";
export { type Conflict, Conflicts } from "./conflict_files.ts";
export { numbersOf } from "./copy_progress.ts";
export { DocumentKeeper } from "./documents.ts";
export { fileId, nodeOf } from "./file_id.ts";
export { MergedFiles } from "./merged_files.ts";
export { OtherState } from "./merged_state.ts";
export { bringFromFormat3 } from "./migrate_format_3.ts";
export { keepOpenFiles, type OpenFilesOptions } from "./open_files.ts";
export { reconcile } from "./reconcile.ts";
