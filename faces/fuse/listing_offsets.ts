/**
 * The offsets of a listing. The kernel goes on at an offset from an older listing, or from another handle's. So an offset is
 * a hash of the name and not a position, as on ext4, and a listing is sorted by it.
 */
import { type Entry, pathOfText, S } from "../../9p/mod.ts";
import { STORED_PATH_MIN } from "../../9p/client_only.ts";

export const RECIPE_SUFFIX = ".fn";
/** `.` and `..`, outputs, other files and recipes each have a range of offsets, in this order (docs/design/translators.md#recipes-in-listings). */
const RANGE = 2 ** 50;

export interface Listed extends Pick<Entry, "name" | "qid" | "mode"> {
  /** Where the listing goes on after this entry. */
  offset: number;
}

export function listed({ name, qid, mode }: Omit<Listed, "offset">): Listed {
  if (name === "." || name === "..") return { name, qid, mode, offset: name.length };
  const mayBeOutput = (mode & S.IFMT) === S.IFREG && qid.path < STORED_PATH_MIN;
  const range = name.endsWith(RECIPE_SUFFIX) ? 3 : mayBeOutput ? 1 : 2;
  return { name, qid, mode, offset: range * RANGE + pathOfText(name) % RANGE };
}

/** Sorts in place. Names with the same hash get neighbouring offsets, so that none is skipped. */
export function sortByOffset(entries: Listed[]): Listed[] {
  entries.sort((a, b) => a.offset - b.offset || (a.name < b.name ? -1 : 1));
  for (let i = 1; i < entries.length; i++) {
    entries[i].offset = Math.max(entries[i].offset, entries[i - 1].offset + 1);
  }
  return entries;
}

/** The index of the first entry after an offset, whose own entry may be gone. */
export function indexAfter(sorted: readonly Listed[], offset: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle].offset <= offset) low = middle + 1;
    else high = middle;
  }
  return low;
}
