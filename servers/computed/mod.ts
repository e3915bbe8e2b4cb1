/**
 * Files that are computed when they are read, as file servers: what recipes make beside them, and compute paths.
 *
 * @module
 */
export { type Computed, JOB_NAME, REFUSED_NAME, type Resolvable, STDIN_NAME } from "./computed.ts";
export { EXPLAIN_XATTR, MAKE_XATTR, NOTES_XATTR, SOURCES_XATTR } from "./xattrs.ts";
export { type WithOutputs, withOutputs } from "./outputs.ts";
export { outputName, recipeName } from "./recipe_name.ts";
export { memberNames, pathComputed, paths, pathTarget } from "./paths.ts";
export { looksLikeRecipe, RECIPE_HEAD_BYTES } from "./recipe_text.ts";
export { type StatMode, withLengths } from "./lengths.ts";
