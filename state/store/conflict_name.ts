import { authorOf, conflictName } from "../tree/mod.ts";
import type { IndexReader } from "./index_reader.ts";
import { COMPANION_BYTES_MAX } from "./sqlite_files.ts";

/** A conflict name for a file that this copy wrote, another one each time. It leaves room for the suffixes of SQLite. */
export function newConflictName(index: Pick<IndexReader, "meta">, name: string): string {
  const author = authorOf(index.meta("incarnation") as Uint8Array);
  return conflictName(name, author, crypto.randomUUID().slice(0, 8), COMPANION_BYTES_MAX);
}
