/**
 * Compares and restores versions by ordinary reads and writes, so any user can, within their rights. The
 * node's owner can also restore atomically.
 *
 * @module
 */
export { restoreAsOwner, restoreAtomically } from "./atomic_restore.ts";
export { compare, compareEntries, isEqual, isSameVersion } from "./compare.ts";
export { checkNoJournal, restore } from "./restore.ts";
export {
  type Moment,
  type Past,
  pastBelow,
  pastOf,
  pathAt,
  renameTargets,
  resolveMoments,
  stepsOf,
} from "./past.ts";
export { removeLostFiles, removeLostSince } from "./lost_files.ts";
