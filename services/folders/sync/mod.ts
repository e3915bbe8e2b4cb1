/**
 * Plain folders: keeps a folder of the machine and a path of the tree equal, in both directions. `engine` decides, in a
 * Worker. `bases` has the last agreed state of each name, and `pending` the waiting work.
 * `disk` is the folder's side, and `tree` the other one, in the main isolate. `backup` keeps older states out of backup folders.
 *
 * @module
 */
export { FolderRunner, idleStatus, type RunningFolder } from "./folder_runner.ts";
export { hasFiles } from "./backup/has_files.ts";
export type { TreeAccess, VolumeAccess } from "./tree/tree_access.ts";
export type {
  CommandRun,
  Coverage,
  FolderReport,
  FolderSpec,
  FolderStatus,
  IgnoredNames,
  IncomingChange,
  Notes,
  OutsideLink,
  RightsCursor,
  UnsyncedPath,
  UnsyncedQuery,
} from "./types.ts";
export { IGNORE_FILE, IgnoreRules } from "./ignore/ignore_rules.ts";
export { decodeRules } from "./ignore/decode_rules.ts";
export { COMPANIONS, splitCompanion } from "../../../state/store/sqlite_files.ts";
