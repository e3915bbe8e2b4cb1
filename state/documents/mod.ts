/**
 * The Automerge documents of a volume, and the index that shows them: operations done to both, forks of an author, conflict files, compaction.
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
