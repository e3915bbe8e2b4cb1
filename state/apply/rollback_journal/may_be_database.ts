import { PAGE_BYTES_MIN } from "../../store/mod.ts";
import type { DatabaseFiles } from "../database_files.ts";

/**
 * False for a file that only has the name of a database. It goes by whether the size is a number of whole pages, because a
 * new or encrypted database has no header to tell by.
 */
export function mayBeDatabase({ options }: DatabaseFiles, ino: number): boolean {
  return options.index.node(ino)!.size % PAGE_BYTES_MIN === 0;
}
