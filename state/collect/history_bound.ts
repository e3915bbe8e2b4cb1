import type { DatabaseSync } from "node:sqlite";
import type { ContentWriter } from "../contents/mod.ts";
import { nodesIn } from "../store/mod.ts";
import { ContentTally } from "./content_tally.ts";
import { pastRows } from "./file_rows.ts";

/** The approximate size of a past row in the database, with its indexes. */
const ROW_BYTES = 256;

/**
 * The record up to which history must be deleted for the rest to fit `bytesMax`, or 0 if it all fits.
 * Contents that current files or snapshots share are not counted.
 */
export function historyFloor(db: DatabaseSync, contents: ContentWriter, bytesMax: number): number {
  const tally = new ContentTally(contents);
  for (const { content } of nodesIn(db)) tally.add(content);
  for (const { node } of pastRows(db, "snapshots")) tally.add(node.content);
  let bytes = 0;
  for (const { node, until } of pastRows(db, "history")) {
    bytes += ROW_BYTES + tally.add(node.content);
    if (bytes > bytesMax) return until;
  }
  return 0;
}
