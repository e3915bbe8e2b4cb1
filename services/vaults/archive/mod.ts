/**
 * The restore points of a volume in a vault. The archive lists, for each path, the points at which it changed. It depends on no
 * replica, so no checkpoint, merge or revocation changes it.
 *
 * @module
 */
export { advanceClock, crowdedClockNotice, DAY_SEC } from "./clock.ts";
export { importPoints } from "./import_points.ts";
export { ReplicaTree } from "./replica_tree.ts";
export { type Base, recordTree } from "./record_tree.ts";
export { expiredPoints } from "./retention.ts";
export { ArchiveTable, type NewPoint } from "./table.ts";
export { removeHistory } from "./remove_history.ts";
export { deletablePoint } from "./deletable_point.ts";
export { findRemnants } from "./last_complete.ts";
export { hasAllChunks } from "./has_all_chunks.ts";
export { readPoints } from "./parts.ts";
export { FolderRights } from "./folder_rights.ts";
export { FolderGaps, noteLackingContents } from "./known_gaps.ts";
