/**
 * Connects plain folders to the node's namespace, volumes and `lux9.yaml`. Only a node that has any loads it.
 *
 * @module
 */
export { NodeFolders } from "./node_folders.ts";
export { formerBackupFolders } from "./backups/former_backup_folders.ts";
export { foldersInVolume } from "./namespace_access.ts";
export { isKeptOut } from "./backups/is_kept_out.ts";
export type { BackedUpFolder } from "./folder_reports.ts";
export type { NestedFolder } from "./backups/nested_folders.ts";
export type { RightsCursor } from "./sync/mod.ts";
