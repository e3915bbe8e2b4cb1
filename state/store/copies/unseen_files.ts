import type { DatabaseSync } from "node:sqlite";
import { unpackSeen } from "../../record/mod.ts";
import { authorOf } from "../../tree/mod.ts";
import { type NodeHead, unpackHead } from "../node_row.ts";

const PAGE_ROWS = 5000;

/**
 * Pages of the files that changed here since the first record that a peer's last statement lacks. `keys` are
 * the peer's keys. No statement stays open between pages, so the index may be renewed meanwhile.
 */
export function* unseenFiles(db: DatabaseSync, keys: readonly Uint8Array[]): Generator<NodeHead[]> {
  const seq = firstUnseen(db, keys);
  if (seq === undefined) return;
  const end = db.prepare(
    "SELECT max(ino) AS ino FROM (SELECT ino FROM node WHERE ino > ? ORDER BY ino LIMIT +?)",
  );
  const page = db.prepare("SELECT ino, data FROM node WHERE ino > ? AND ino <= ? AND since >= ?");
  for (let after = 0;;) {
    const last = end.get(after, PAGE_ROWS)!.ino as number | null;
    if (last === null) return;
    const rows = page.all(after, last, seq) as { ino: number; data: Uint8Array }[];
    yield rows.map(({ ino, data }) => unpackHead(ino, data));
    after = last;
  }
}

function firstUnseen(db: DatabaseSync, keys: readonly Uint8Array[]): number | undefined {
  const statements = db.prepare("SELECT heard, numbers FROM statement WHERE slot = 0 AND key = ?");
  const [newest] = keys.flatMap((key) => statements.all(key) as { heard: number; numbers: Uint8Array }[])
    .sort((a, b) => b.heard - a.heard);
  if (newest === undefined) return undefined;
  const has = unpackSeen(newest.numbers);
  const beyond = db.prepare(
    "SELECT seq FROM journal WHERE author = ? AND number > ? ORDER BY number LIMIT 1",
  );
  const authors = db.prepare("SELECT author FROM author").all() as { author: Uint8Array }[];
  const seqs = authors.flatMap(({ author }) => beyond.all(author, has.get(authorOf(author)) ?? 0));
  return seqs.length === 0 ? undefined : Math.min(...seqs.map(({ seq }) => seq as number));
}
