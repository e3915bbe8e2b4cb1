/**
 * The shared rules for files that are checked when they are closed: policies, views, keys, `/agreed` and documents.
 *
 * A refused save loses nothing. `Removals` has the old contents if the program removed the file first, and `RefusedTexts`
 * keeps the new ones and reports them, because shells and 9pfuse hide the error of a close.
 *
 * @module
 */
export { arrivedText } from "./arrived_text.ts";
export { type RefusedSave, RefusedTexts } from "./refused_texts.ts";
export { Removals, REPLACEMENT_MS } from "./removals.ts";
