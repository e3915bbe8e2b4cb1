import { createHash } from "node:crypto";
import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { PURGED } from "../absent_rows.ts";
import { metaOf } from "../queries.ts";

/** A summary of a replica's state, enough to decide that two replicas have nothing to exchange. */
export interface SyncState {
  readonly volume: string;
  /** The incarnation that the replica writes as. */
  readonly incarnation: Uint8Array;
  /**
   * Equal for two replicas that have the same records, the same admitted replicas, and the same statements.
   */
  readonly digest: string;
  /** The time of the replica's last own statement, in seconds since 1970 by its own clock, or 0. */
  readonly told: number;
  /** The number of absent chunks, not counting those that wait to be fetched on demand. */
  readonly absent: number;
}

/** Reads the summary from a database that has no writer. */
export function syncStateIn(path: string): SyncState {
  using db = openSqlite(path, { readOnly: true });
  const incarnation = metaOf(db, "incarnation") as Uint8Array;
  const told = db.prepare("SELECT heard FROM statement WHERE author = ? AND slot = 0").get(incarnation);
  return {
    volume: String(metaOf(db, "volume")),
    incarnation,
    absent: countLacking(db),
    digest: digestOf(db, DIGESTED),
    told: Number(told?.heard ?? 0),
  };
}

/**
 * A fingerprint that is equal for replicas with the same records and admitted replicas: the number of
 * records, `-`, and 32 hexadecimal digits.
 */
export function headsOf(db: DatabaseSync): string {
  const { records } = db.prepare("SELECT coalesce(sum(number), 0) AS records FROM author").get() as {
    records: number;
  };
  return `${records}-${digestOf(db, HEADS).slice(0, 32)}`;
}

/** The number of absent chunks, not counting those that wait to be fetched on demand. */
export function countLacking(db: DatabaseSync): number {
  const { absent } = db.prepare(
    `SELECT count(*) AS absent FROM absent WHERE later = 0 OR later <> ${PURGED} AND ` +
      "(SELECT value FROM meta WHERE key = 'contents') IS NOT 'on-demand'",
  ).get() as { absent: number };
  return absent;
}

function digestOf(db: DatabaseSync, queries: readonly string[]): string {
  const hash = createHash("sha256");
  for (const sql of queries) {
    for (const row of db.prepare(sql).iterate()) {
      for (const value of Object.values(row)) {
        const bytes = value as Uint8Array;
        hash.update(`${bytes.length} `).update(bytes);
      }
    }
    hash.update("/");
  }
  return hash.digest("hex");
}

/** The hash of an author's last record covers its whole chain. */
const HEADS = [
  "SELECT author, hash FROM author ORDER BY author",
  "SELECT key FROM copy ORDER BY key",
] as const;
const DIGESTED = [
  ...HEADS,
  "SELECT author, bytes FROM statement WHERE slot = 0 ORDER BY author",
];
