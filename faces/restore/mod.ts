/**
 * Compares and restores versions by ordinary reads and writes, so any user can, within their rights.
 *
 * @module
 */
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
