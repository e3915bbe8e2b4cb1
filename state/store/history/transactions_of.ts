import type { DatabaseSync } from "node:sqlite";
import { type Author, authorBytes } from "../../tree/mod.ts";

/** The record of an author with this `number` came with the transaction `seq`. */
export interface RecordTransaction {
  readonly number: number;
  readonly seq: number;
}

const SQL = "SELECT number, seq FROM journal WHERE author = ? AND number > ? AND number <= ?";

/** The transactions of an author's records after the number `from`, up to `to`. The journal keeps only some thousand records. */
export function transactionsOf(
  db: DatabaseSync,
  author: Author,
  from: number,
  to: number,
): RecordTransaction[] {
  return db.prepare(SQL).all(authorBytes(author), from, to) as unknown as RecordTransaction[];
}
