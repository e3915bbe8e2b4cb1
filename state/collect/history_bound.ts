import type { DatabaseSync } from "node:sqlite";
import type { ContentWriter } from "../contents/mod.ts";
import { nodesIn } from "../store/mod.ts";
import { ContentTally } from "./content_tally.ts";
import { IN_SNAPSHOT, pastRows } from "./file_rows.ts";

/** The approximate size of a past row in the database, with its indexes. */
const ROW_BYTES = 256;

/** What history must lose to fit its size. */
export interface Excess {
  /** Removed files that could never fit. They go alone, and older history stays. */
  readonly oversized: ReadonlySet<number>;
  /** The record up to which all history must be deleted, or 0 if the rest fits. */
  readonly floor: number;
}

/** Contents that current files or snapshots share are not counted. */
export function excessOf(db: DatabaseSync, contents: ContentWriter, bytesMax: number): Excess {
  const tally = new ContentTally(contents);
  for (const { content } of nodesIn(db)) tally.add(content);
  for (const { node } of pastRows(db, "snapshots")) tally.add(node.content);
  // Such a file keeps its names, and each name needs a row in every kept state.
  const isStillUsed = db.prepare(
    `SELECT 1 FROM node WHERE ino = :ino UNION ALL SELECT 1 FROM node_past WHERE ino = :ino AND ${IN_SNAPSHOT}`,
  );
  const oversized = new Set<number>();
  let bytes = 0;
  for (const { node: { ino, size, content }, until } of pastRows(db, "history")) {
    if (size > bytesMax && !oversized.has(ino) && !isStillUsed.get({ ino })) {
      if (new ContentTally(contents, tally).add(content) > bytesMax) oversized.add(ino);
    }
    if (oversized.has(ino)) continue;
    bytes += ROW_BYTES + tally.add(content);
    if (bytes > bytesMax) return { oversized, floor: until };
  }
  return { oversized, floor: 0 };
}

/** Deletes a removed file from history, in the open transaction. Returns its last name. */
export function dropFromHistory(db: DatabaseSync, ino: number): string {
  const last = db.prepare("SELECT name FROM edge_past WHERE ino = ? ORDER BY +until DESC").get(ino);
  for (const table of ["node_past", "xattr_past", "edge_past"]) {
    db.prepare(`DELETE FROM ${table} WHERE ino = ?`).run(ino);
  }
  return String(last?.name ?? ino);
}
