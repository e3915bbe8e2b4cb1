/**
 * Files that are computed when they are read, as file servers: what recipes make beside them, and compute paths.
 *
 * @module
 */
export {
  type Computed,
  type ComputedStat,
  JOB_NAME,
  type Opened,
  REFUSED_NAME,
  type Resolvable,
  STDIN_NAME,
} from "./computed.ts";
export { EXPLAIN_XATTR, MAKE_XATTR, NOTES_XATTR, SOURCES_XATTR } from "./xattrs.ts";
export { type WithOutputs, withOutputs } from "./outputs.ts";
export { outputName, recipeName } from "./recipe_name.ts";
export { memberNames, pathComputed, paths, type PathsOptions, pathTarget } from "./paths.ts";
export { looksLikeRecipe, RECIPE_HEAD_BYTES } from "./recipe_text.ts";
