/**
 * Recipes: small YAML files beside the data that say how a file is made.
 *
 * @module
 */
export {
  ANY_DEPTH,
  FILES_MAX,
  fits,
  isGlob,
  literal,
  matcherOf,
  noMatchText,
  partsOf,
  readings,
} from "./glob.ts";
export { parseRecipe, type Recipe, RECIPE_BYTES_MAX } from "./recipe.ts";
export { Exclusion } from "./exclusion.ts";
export { Naming } from "./naming.ts";
