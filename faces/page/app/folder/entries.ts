import { type FileInfo, get } from "../base/api.ts";

export interface Entries {
  readonly entries: FileInfo[];
  readonly isComplete: boolean;
}

export const ENTRIES_STEP = 50_000;
/** The first page is short, so that a large folder appears at once. */
const FIRST_PAGE_ENTRIES = 1000;
const PAGE_ENTRIES = 10_000;

/** Reads a folder by name, until it has `entriesMax`. `onMore` gets the entries so far while more are to come. */
export async function readFolder(
  path: string,
  signal?: AbortSignal,
  { entriesMax = ENTRIES_STEP, onMore }: { entriesMax?: number; onMore?(some: Entries): void } = {},
): Promise<Entries> {
  let entries: FileInfo[] = [];
  let cursor: string | undefined;
  for (;;) {
    const limit = String(cursor ? Math.min(PAGE_ENTRIES, entriesMax - entries.length) : FIRST_PAGE_ENTRIES);
    const page = await get<{ entries: FileInfo[]; next?: string }>(
      "list",
      { path, sort: "name", limit, ...cursor && { cursor } },
      signal,
    );
    entries = entries.concat(page.entries);
    cursor = page.next;
    if (!cursor || entries.length >= entriesMax) return { entries, isComplete: !cursor };
    onMore?.({ entries, isComplete: false });
  }
}

/** The listing that was shown last, in its order. Back draws it at once, and Next and Previous follow it. */
export const lastListing: {
  key?: string;
  shown?: Entries;
  /** The open file was chosen in it, so Back leads there. */
  isPrevious?: boolean;
} = {};
