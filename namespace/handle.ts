import type { Part, UnionListing } from "./union_listing.ts";

/** An open file or directory, with the handles of its backing servers. */
export interface Handle {
  readonly parts: readonly Part[];
  readonly writes: boolean;
  readonly union: UnionListing | undefined;
  /** When the first write since the last event happened, in ms; undefined if there was none. */
  dirtySince: number | undefined;
}

/** The backing server's own handle of an open file. */
export function innerHandle(handle: Handle | undefined): unknown {
  return handle?.parts[0]?.handle;
}
