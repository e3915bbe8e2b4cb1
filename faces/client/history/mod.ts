/**
 * Lists the past of a file or folder, with the rights of the user who asks.
 *
 * @module
 */
export { differencesOf } from "./differences.ts";
export { fullHistoryOf, type History, historyOf, momentsOf, type Version } from "./history.ts";
export { checkReadable, checkSnapshotContents } from "./readable.ts";
export { versionPath, versionsOf } from "./versions.ts";
export {
  type Action,
  type ActionItem,
  type Actions,
  actionsOf,
  askedFolders,
  type Location,
  locationOf,
  type Settling,
  type SyncedFolders,
  type SyncStop,
  syncStopAt,
} from "./queries.ts";
export {
  POINT_XATTR,
  type PointFacts,
  RESTORE_POINTS,
  restorePointsOf,
  UNFINISHED_COPY_XATTR,
  unfinishedAt,
} from "./restore_points.ts";
