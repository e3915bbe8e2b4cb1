/**
 * Files that are computed when they are read, as file servers: what recipes make beside them, and compute paths.
 *
 * @module
 */
export { type Computed, EXPLAIN_XATTR, type Look, NOTES_XATTR, type Opened, STDIN_NAME } from "./computed.ts";
export { type WithOutputs, withOutputs } from "./outputs.ts";
export { outputName, recipeName } from "./recipe_name.ts";
export { paths, type PathsOptions, pathTarget } from "./paths.ts";
export { looksLikeRecipe, RECIPE_HEAD_BYTES } from "./recipe_text.ts";
