import type { DatabaseSync } from "node:sqlite";
import { decodeDescriptor } from "../chunks/mod.ts";
import { mergedContents } from "../collect/mod.ts";
import { AbsentRows, fileContents } from "../store/mod.ts";
import { MERGE_BYTES_MAX } from "../tree/mod.ts";

/**
 * Marks all contents of an on-demand clone as absent. Those that text merges need are marked to be fetched
 * without waiting for a read.
 */
export function noteContents(db: DatabaseSync): void {
  const absent = new AbsentRows(db);
  const note = (descriptor: Uint8Array, isLater: boolean) => {
    const { id, depth, size } = decodeDescriptor(descriptor);
    if (id !== undefined) absent.add({ id, depth, size }, isLater);
  };
  for (const content of fileContents(db)) note(content, true);
  for (const { size, descriptor } of mergedContents(db)) note(descriptor, size > MERGE_BYTES_MAX);
}
