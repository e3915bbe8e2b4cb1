/**
 * Merges concurrent edits of a text by lines. Pure, so every replica gets the same result.
 *
 * @module
 */
export { changesOf, linesOf } from "../../lib/text/line_changes.ts";
export { mergeText } from "./merge_text.ts";
