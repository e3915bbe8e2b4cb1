/** Saves that are valid, but may not have done what their writers meant. The server cannot tell, so it reports them. */
import { canonical, isObject, isSame, type Json, type JsonObject } from "../json/mod.ts";

export type Doubt =
  /** The file has no edit, and its user has saved the document since its version. It may be a backup that was meant to undo that. */
  | { readonly kind: "unchanged"; readonly versionMs: number }
  /** The save has undone the previous one from the same read, which may have been another writer's. Saving `file` makes that edit again. */
  | { readonly kind: "undone"; readonly file: JsonObject };

/**
 * Whether `second` lacks every edit of `first`, and has others instead. Two writers who begin with one copy of `read` save such files.
 *
 *     read     {list: []}
 *     first    {list: ["ann"]}
 *     second   {list: ["bob"]}
 */
export function areSeparateEdits(read: JsonObject, first: JsonObject, second: JsonObject): boolean {
  if (isSame(read, second)) return false;
  const [before, between, after] = [read, first, second].map((json) => new Set(partsOf(json, "")));
  const added = between.difference(before);
  const removed = before.difference(between);
  return added.size + removed.size > 0 && added.isDisjointFrom(after) && removed.isSubsetOf(after);
}

/** Each plain field and each list item, with the keys that lead to it. */
function partsOf(json: Json, path: string): string[] {
  if (!isObject(json)) return [json].flat().map((part) => `${path} ${canonical(part)}`);
  return Object.entries(json).flatMap(([key, field]) => partsOf(field, path + JSON.stringify(key)));
}
