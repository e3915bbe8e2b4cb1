import type { DatabaseSync } from "node:sqlite";
import { type NodeRow, unpackNode } from "./node_row.ts";

/**
 * Runs one statement. Unlike with `exec`, its errors carry SQLite's code, which tells a full disk from
 * damage.
 */
export function run(db: DatabaseSync, sql: string): void {
  db.prepare(sql).all();
}

/** Commits what `act` writes, or rolls it back if anything throws. */
export function transaction<T>(db: DatabaseSync, act: () => T): T {
  run(db, "BEGIN IMMEDIATE");
  try {
    const result = act();
    run(db, "COMMIT");
    return result;
  } catch (thrown) {
    // On a full disk SQLite has already rolled back.
    if (db.isTransaction) run(db, "ROLLBACK");
    throw thrown;
  }
}

/** The rows of a query, read one at a time. */
export function rowsOf<Row>(db: DatabaseSync, sql: string): Iterable<Row> {
  return db.prepare(sql).iterate() as Iterable<Row>;
}

export function metaOf(db: DatabaseSync, key: string): unknown {
  return db.prepare("SELECT value FROM meta WHERE key = ?").get(key)?.value;
}

export function* nodesIn(db: DatabaseSync, table: "node" | "node_past" = "node"): Generator<NodeRow> {
  for (const { ino, data } of db.prepare(`SELECT ino, data FROM ${table}`).iterate()) {
    yield unpackNode(ino as number, data as Uint8Array);
  }
}

/** The descriptors of all files, current and past. */
export function* fileContents(db: DatabaseSync): Generator<Uint8Array> {
  for (const table of ["node", "node_past"] as const) {
    for (const { content } of nodesIn(db, table)) if (content !== null) yield content;
  }
}
