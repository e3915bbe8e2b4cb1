/**
 * Keeps a volume's documents and its index in step: local operations, remote records, forks of an author,
 * conflict files and compaction.
 *
 * @module
 */
export { FLAGS_XATTR, flagsOf } from "./attributes.ts";
export { yieldBranch } from "./author_fork.ts";
export { type Conflict, ConflictFiles } from "./conflict_files.ts";
export { numbersOf } from "./replica_progress.ts";
export { DocumentManager } from "./document_manager.ts";
export { fileId, nodeOf } from "./file_id.ts";
export { MergedFiles } from "./merged_files.ts";
export { RemoteState } from "./remote_state.ts";
export { migrateFromFormat3 } from "./migrate_format_3.ts";
export { keepOpenFiles, type OpenFilesOptions } from "./open_files.ts";
export { reconcile } from "./reconcile.ts";
export type { ChainComparison } from "./state_comparison.ts";
