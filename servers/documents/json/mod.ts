/**
 * JSON as a writer gives it. Nothing here knows Automerge.
 *
 * @module
 */
export { withoutId } from "./row_ids.ts";
export { align, keyOf, likeness } from "./align.ts";
export { FieldIndex } from "./field_index.ts";
export { ItemSet } from "./item_set.ts";
export { canonical, format, isObject, isSame, type Json, type JsonObject, pointerOf } from "./json.ts";
export { parseDocument } from "./parse.ts";
