import { type Author, authorOf, conflictName } from "../tree/mod.ts";
import type { IndexReader } from "./index_reader.ts";
import { COMPANION_BYTES_MAX } from "./sqlite_files.ts";

export { lostName } from "../tree/mod.ts";

/** The author that this replica writes as. */
export function ownAuthor(index: Pick<IndexReader, "meta">): Author {
  return authorOf(index.meta("incarnation") as Uint8Array);
}

/** A new random conflict name for a file that this replica wrote. It leaves room for SQLite's suffixes. */
export function newConflictName(index: Pick<IndexReader, "meta">, name: string): string {
  return conflictName(name, ownAuthor(index), crypto.randomUUID().slice(0, 8), COMPANION_BYTES_MAX);
}
