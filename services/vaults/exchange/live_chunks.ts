import { mkdirSync, rmSync } from "node:fs";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { PACK_BYTES } from "../../../state/chunks/mod.ts";
import { CLONED, EXCHANGED_COLUMNS } from "../../../state/copies/mod.ts";
import { roomAt } from "../../../state/disk/mod.ts";
import { packRows, PURGED, rowsOf, statementsOf } from "../../../state/store/mod.ts";
import type { Piece } from "../../../state/sync/mod.ts";
import type { PackLocation } from "../objects/mod.ts";

/** On a fuller disk the tables stay in memory. */
const FREE_BYTES_MIN = 64 * 1024 * 1024;

/** In place of a root: only restore points need the chunk. It stays in the vault, and is no part of the checkpoint's rows. */
export const ARCHIVED = -1;

export interface LiveChunk {
  readonly id: Uint8Array;
  readonly length: number;
  /** Its place and checksum in the replica, if that has it. */
  readonly pack?: number | null;
  readonly offset?: number | null;
  readonly sum?: number | null;
  /** Otherwise the number of a root that needs it, or ARCHIVED. */
  readonly root?: number | null;
}

/** The chunks that a checkpoint needs, in a temporary database: a TiB has 16 million. */
export class LiveChunks implements Disposable {
  /** For each pack of the vault, by its name. */
  readonly liveBytes = new Map<string, number>();
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  readonly #path: string | undefined;

  constructor(work: string | undefined) {
    this.#path = work && scratchIn(work);
    this.#db = openSqlite(this.#path ?? ":memory:");
    this.#db.exec(SCHEMA);
    this.#sql = statementsOf(this.#db, SQL);
  }

  /** `stored` is its place in the vault. */
  add(
    { id, length, pack = null, offset = null, sum = null, root = null }: LiveChunk,
    stored: PackLocation | undefined,
  ): void {
    const rank = stored ? stored.pack.number * 2 ** 24 + stored.offset : null;
    const { changes } = this.#sql.add.run(id, length, pack, offset, sum, root, rank, stored ? 1 : 0);
    if (changes > 0 && stored) this.credit(stored);
  }

  find(id: Uint8Array): LiveChunk | undefined {
    return this.#sql.find.get(id) as LiveChunk | undefined;
  }

  /** Also true for a list that was not found. */
  needs(id: Uint8Array): boolean {
    return this.#sql.needs.get(id, id) !== undefined;
  }

  /** A file's content, or an absent chunk. */
  addRoot({ id, depth, size }: Piece): void {
    this.#sql.addRoot.run(id, depth, size);
  }

  roots(): Iterable<Piece & { readonly number: number }> {
    return rowsOf(
      this.#db,
      `SELECT * FROM root WHERE NOT EXISTS (SELECT 1 FROM absent WHERE id = root.id AND later = ${PURGED})`,
    );
  }

  root(number: number): Piece {
    return this.#sql.root.get(number) as unknown as Piece;
  }

  /** False if the list was entered before. */
  enter({ id, depth, size }: Piece): boolean {
    return this.#sql.enter.run(id, depth, size).changes > 0;
  }

  /** The lists that were entered and found. */
  lists(): Iterable<Pick<LiveChunk, "id">> {
    return rowsOf(this.#db, "SELECT id FROM live WHERE id IN (SELECT id FROM entered)");
  }

  /** Counts a chunk's bytes in its pack as being in use. */
  credit({ pack: { name }, length }: PackLocation): void {
    this.liveBytes.set(name, (this.liveBytes.get(name) ?? 0) + length);
  }

  /** A chunk that neither the replica nor the vault has. */
  addAbsent({ id, depth, size }: Piece, later = 0): void {
    this.#sql.addAbsent.run(id, depth, size, later);
    if (later !== PURGED) this.#sql.remove.run(id);
  }

  /** Its pack leaves the vault. */
  unstore(id: Uint8Array): void {
    this.#sql.unstore.run(id);
  }

  /** In the order in which they are cheap to read. The tables may change meanwhile, as SQLite has sorted all rows before the first. */
  unstored(): Iterable<LiveChunk> {
    return rowsOf(
      this.#db,
      "SELECT id, length, pack, offset, sum, root FROM live WHERE NOT isStored ORDER BY pack NULLS LAST, offset, rank, rowid",
    );
  }

  /**
   * The tables `chunk` and `absent` as a whole replica would send them, and the end of the rows. The places are made up in the
   * vault's order, so that a restore reads each pack once.
   */
  rows(pieceBytes: number): Iterable<Uint8Array> {
    const queries = {
      chunk:
        `SELECT id, 1 + start / ${PACK_BYTES} AS pack, start % ${PACK_BYTES} AS offset, length, 0 AS keyId, sum FROM (
        SELECT id, length, sum,
          sum(length) OVER (ORDER BY rank NULLS LAST, pack NULLS LAST, offset, rowid ROWS UNBOUNDED PRECEDING) - length AS start
        FROM live WHERE root IS NOT ${ARCHIVED})`,
      absent: `SELECT * FROM absent WHERE id NOT IN (SELECT id FROM live WHERE root IS NOT ${ARCHIVED})`,
    };
    const tables = (["chunk", "absent"] as const).map((name) => ({
      table: CLONED.indexOf(name),
      sql: queries[name],
      columns: EXCHANGED_COLUMNS[name],
    }));
    return packRows(this.#db, tables, pieceBytes);
  }

  [Symbol.dispose](): void {
    this.#db.close();
    if (this.#path !== undefined) rmSync(this.#path, { force: true });
  }
}

function scratchIn(work: string): string | undefined {
  const path = `${work}/checkpoint.sqlite`;
  try {
    mkdirSync(work, { recursive: true, mode: 0o700 });
    rmSync(path, { force: true });
    return roomAt(work).free >= FREE_BYTES_MIN ? path : undefined;
  } catch {
    // The table is then kept in memory.
    return undefined;
  }
}

/** Each sort takes as much memory again as the cache. */
const SCHEMA = `
  PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -8192;
  BEGIN;
  CREATE TABLE live(id BLOB NOT NULL UNIQUE, length INTEGER, pack INTEGER, offset INTEGER, sum INTEGER, root INTEGER, rank INTEGER, isStored INTEGER);
  CREATE TABLE root(number INTEGER PRIMARY KEY, id BLOB, depth INTEGER, size INTEGER);
  CREATE TABLE entered(id BLOB, depth INTEGER, size INTEGER, PRIMARY KEY (id, depth, size)) WITHOUT ROWID;
  CREATE TABLE absent(id BLOB PRIMARY KEY, depth INTEGER, size INTEGER, later INTEGER) WITHOUT ROWID;
`;

const SQL = {
  add: "INSERT OR IGNORE INTO live VALUES(?, ?, ?, ?, ?, ?, ?, ?)",
  find: "SELECT id, length, pack, offset, sum FROM live WHERE id = ?",
  needs: "SELECT 1 FROM live WHERE id = ? UNION ALL SELECT 1 FROM entered WHERE id = ?",
  remove: "DELETE FROM live WHERE id = ? AND pack IS NULL",
  unstore: "UPDATE live SET isStored = 0 WHERE id = ?",
  addRoot: "INSERT INTO root(id, depth, size) VALUES(?, ?, ?)",
  root: "SELECT id, depth, size FROM root WHERE number = ?",
  enter: "INSERT OR IGNORE INTO entered VALUES(?, ?, ?)",
  addAbsent: "INSERT OR REPLACE INTO absent VALUES(?, ?, ?, ?)",
} as const;
