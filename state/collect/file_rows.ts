import type { DatabaseSync } from "node:sqlite";
import { type ChunkReader, decodeDescriptor } from "../chunks/mod.ts";
import { type NodeRow, SqliteTreeIndex, unpackNode } from "../store/mod.ts";

/** True of a row of the past that a snapshot shows. */
export const IN_SNAPSHOT =
  "EXISTS (SELECT 1 FROM snapshot WHERE snapshot.seq >= since AND snapshot.seq < until)";

/** What a file was from record `since` up to, and without, `until`. */
export interface PastRow {
  readonly rowid: number;
  readonly since: number;
  readonly until: number;
  readonly node: NodeRow;
}

export function* currentRows(db: DatabaseSync): Generator<NodeRow> {
  for (const { ino, data } of db.prepare("SELECT ino, data FROM node").iterate()) {
    yield unpackNode(ino as number, data as Uint8Array);
  }
}

/** The rows of the past that snapshots show, or those that none shows; the latest first. */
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

/** Contents that no row need show: bases of merges, and removed files that another copy may bring back. */
export function* keptForCopies(
  db: DatabaseSync,
  reader: ChunkReader,
): Generator<{ content: Uint8Array; isRemoved: boolean }> {
  const { copies } = db.prepare("SELECT count(*) AS copies FROM copy").get() as { copies: number };
  for (const { size, descriptor, isRemoved } of new SqliteTreeIndex(db).kept(copies <= 1)) {
    if (size === 0 || isRemoved && reader.isCollected(decodeDescriptor(descriptor))) continue;
    yield { content: descriptor, isRemoved };
  }
}
