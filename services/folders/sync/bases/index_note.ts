import type { BaseIndex } from "./base_index.ts";

/**
 * The JSON that an index has under `key` for the status. Undefined if it is missing or damaged: a damaged report must not stop a
 * pass, cost the folder its bases, or hide the other reports.
 */
export function indexNote<T>(index: BaseIndex, key: string, isWhole: (note: T) => boolean): T | undefined {
  const text = index.meta(key);
  if (!text) return undefined;
  try {
    const note: T = JSON.parse(text);
    return isWhole(note) ? note : undefined;
  } catch {
    return undefined;
  }
}
