/**
 * The restore that the command, the web UI and MCP share: see `RestoreJob`.
 *
 * Compares and restores versions by ordinary reads and writes, so any user can, within their rights. The
 * node's owner can also restore atomically.
 *
 * @module
 */
export { restoreAsOwner } from "./atomic_restore.ts";
export { compare, compareEntries, isEqual, isSameVersion } from "./compare.ts";
export { type Moment, type Past, pastOf, pathAt, renameTargets, resolveMoments, stepsOf } from "./past.ts";
export { removeLostSince } from "./lost_files.ts";
export { journalSuffixes } from "./apply.ts";
export { defaultSource, isManagedFile, lastMoment, removedBefore, type Source, withMoment } from "./plan.ts";
export { restoreItems } from "./restore_items.ts";
export { isLoss, type PathChange, pathChanges, RestoreJob } from "./restore_job.ts";
export { restoreVersion } from "./restore_version.ts";
