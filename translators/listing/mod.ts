/**
 * The interface of tree translators (docs/reference/trees.md): what a run is asked for, and the listing that it gives.
 *
 * @module
 */
export { type Environment, INVERSE, LIST, readEnvironment } from "./environment.ts";
export { Listing, LISTING_BYTES_MAX, type Member, ROOT } from "./listing.ts";
