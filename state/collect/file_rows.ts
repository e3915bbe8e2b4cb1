import type { DatabaseSync } from "node:sqlite";
import { type ChunkReader, decodeDescriptor } from "../chunks/mod.ts";
import { type NodeRow, SqliteTreeIndex, unpackNode } from "../store/mod.ts";

/** An SQL condition: a past row belongs to a snapshot. */
export const IN_SNAPSHOT =
  "EXISTS (SELECT 1 FROM snapshot WHERE snapshot.seq >= since AND snapshot.seq < until)";

/** A file's state from record `since` up to, but not including, `until`. */
export interface PastRow {
  readonly rowid: number;
  readonly since: number;
  readonly until: number;
  readonly node: NodeRow;
}

/** The past rows that belong to a snapshot, or those that belong to none. Newest first. */
export function* pastRows(db: DatabaseSync, of: "snapshots" | "history"): Generator<PastRow> {
  const rows = db.prepare(
    `SELECT rowid, ino, since, until, data FROM node_past WHERE ${
      of === "history" ? "NOT " : ""
    }${IN_SNAPSHOT} ` +
      "ORDER BY until DESC",
  ).iterate() as Iterable<Omit<PastRow, "node"> & { ino: number; data: Uint8Array }>;
  for (const { rowid, ino, since, until, data } of rows) {
    yield { rowid, since, until, node: unpackNode(ino, data) };
  }
}

/**
 * Contents that are kept even if no row refers to them: merge bases, and removed files that another replica
 * may revive.
 */
export function* keptForCopies(
  db: DatabaseSync,
  reader: ChunkReader,
): Generator<{ content: Uint8Array; node: string; isRemoved: boolean }> {
  const { copies } = db.prepare("SELECT count(*) AS copies FROM copy").get() as { copies: number };
  for (const { size, descriptor, node, isRemoved } of new SqliteTreeIndex(db).kept(copies <= 1)) {
    if (size === 0 || isRemoved && reader.isCollected(decodeDescriptor(descriptor))) continue;
    yield { content: descriptor, node, isRemoved };
  }
}
