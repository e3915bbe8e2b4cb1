import type { DatabaseSync } from "node:sqlite";
import { type Author, authorOf } from "../../tree/mod.ts";
import type { Span } from "./change_reader.ts";

/** One of the authors whose records came with the transaction `seq`. */
export interface RecordAuthor {
  readonly seq: number;
  /** Undefined if the journal lacks the record before these, since others of that transaction may then be gone too. */
  readonly author?: Author;
}

const SQL = "SELECT seq, author, min(number = 1 OR EXISTS (" +
  "SELECT 1 FROM journal WHERE author = own.author AND number = own.number - 1)) AS isWhole " +
  "FROM journal AS own WHERE seq > ? AND seq <= ? GROUP BY seq, author";

/** Who wrote the transactions of a span. Only the journal knows that, and it keeps only some thousand records. */
export function recordAuthors(db: DatabaseSync, { from, to }: Span): RecordAuthor[] {
  const rows = db.prepare(SQL).all(from, to) as { seq: number; author: Uint8Array; isWhole: number }[];
  return rows.map(({ seq, author, isWhole }) => ({ seq, author: isWhole ? authorOf(author) : undefined }));
}
