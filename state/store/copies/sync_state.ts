import { createHash } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
import { PURGED } from "../absent_rows.ts";

/** What a copy has, and what it knows of others, as far as it takes to say that two copies have nothing to tell each other. */
export interface Known {
  readonly volume: string;
  /** Who the copy writes as. */
  readonly incarnation: Uint8Array;
  /** The same for two copies that have the same records of the same authors, let the same copies in and heard the same of all of them. */
  readonly digest: string;
  /** When the copy last told what it has, seconds since 1970 by its own clock; 0 for never. */
  readonly told: number;
  /** Contents that are not here, and not because nobody read them yet. */
  readonly absent: number;
}

/** Reads it from a database that nobody writes to. */
export function knownIn(path: string): Known {
  const db = new DatabaseSync(path, { readOnly: true });
  try {
    const meta = (key: string) => db.prepare("SELECT value FROM meta WHERE key = ?").get(key)?.value;
    const incarnation = meta("incarnation") as Uint8Array;
    const told = db.prepare("SELECT heard FROM statement WHERE author = ? AND slot = 0").get(incarnation);
    return {
      ...{ volume: String(meta("volume")), incarnation, absent: countLacking(db) },
      digest: digestOf(db, DIGESTED),
      told: Number(told?.heard ?? 0),
    };
  } finally {
    db.close();
  }
}

/** The same for two copies that have the same records and let the same copies in: how many records that are, `-`, and 32 hexadecimal digits. */
export function headsOf(db: DatabaseSync): string {
  const { records } = db.prepare("SELECT coalesce(sum(number), 0) AS records FROM author").get() as {
    records: number;
  };
  return `${records}-${digestOf(db, HEADS).slice(0, 32)}`;
}

/** How many contents are not here, and not because nobody read them yet. */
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

/** An author's last hash stands for all that it wrote. */
const HEADS = [
  "SELECT author, hash FROM author ORDER BY author",
  "SELECT key FROM copy ORDER BY key",
] as const;
const DIGESTED = [
  ...HEADS,
  "SELECT author, bytes FROM statement WHERE slot = 0 ORDER BY author",
];
