/**
 * Lists the conflict files of a volume, through its exchange at `/sync`.
 *
 * @module
 */
export { conflictAt, conflictsIn, isThere } from "./conflicts.ts";
export { conflictsOf } from "./conflicts_of.ts";
export { type End, nodeEnd, storeEnd, wordOf } from "./end.ts";
export {
  checkRemovable,
  checkReplaceable,
  companionsOf,
  discard,
  mayBeUnrelated,
  replaceWith,
} from "./resolve.ts";
