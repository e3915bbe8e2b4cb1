import type { DatabaseSync } from "node:sqlite";
import { unpackSeen } from "../../record/mod.ts";
import { type Author, authorBytes } from "../../tree/mod.ts";

/** An author's records that came with the transaction `seq`. */
export interface Written {
  readonly author: Author;
  readonly seq: number;
}

/**
 * Whether `later`'s author began its records without having seen those of `earlier`, which came here first. False if the journal no
 * longer has `earlier`, since all replicas had then seen it.
 */
export function areConcurrent(db: DatabaseSync, earlier: Written, later: Written): boolean {
  const first = db.prepare("SELECT id, number FROM journal WHERE author = ? AND seq = ? ORDER BY number")
    .get(authorBytes(earlier.author), earlier.seq) as { id: number; number: number } | undefined;
  if (first === undefined) return false;
  // Each record lists only what its author has seen since the one before.
  const records = db.prepare("SELECT seq, seen FROM journal WHERE author = ? AND id > ? ORDER BY number")
    .all(authorBytes(later.author), first.id) as { seq: number; seen: Uint8Array }[];
  for (const { seq, seen } of records) {
    if ((unpackSeen(seen).get(earlier.author) ?? 0) >= first.number) return false;
    if (seq >= later.seq) break;
  }
  return true;
}
