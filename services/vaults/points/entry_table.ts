import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { statementsOf } from "../../../state/store/mod.ts";
import type { Entries } from "../archive/parts.ts";

const PAGE_ROWS = 1000;

/** Entries on the disk, for a restore point with more of them than should be in memory. They come in the order of their paths. */
export class EntryTable implements Entries, Disposable {
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  /** `folder` is private and empty. */
  constructor(folder: string) {
    this.#db = openSqlite(`${folder}/entries.sqlite`);
    this.#db.exec(SCHEMA);
    this.#sql = statementsOf(this.#db, SQL);
  }

  get size(): number {
    return this.#sql.count.get()!.count as number;
  }

  get(path: string): Uint8Array | undefined {
    return this.#sql.get.get(path)?.entry as Uint8Array | undefined;
  }

  has(path: string): boolean {
    return this.get(path) !== undefined;
  }

  set(path: string, entry: Uint8Array): void {
    this.#sql.set.run(path, entry);
  }

  delete(path: string): void {
    this.#sql.delete.run(path);
  }

  *[Symbol.iterator](): Generator<[string, Uint8Array]> {
    // A path has no NUL, so the next one is not below the last with a byte 1 added.
    for (let from = "";;) {
      const rows = this.#sql.page.all(from) as { path: string; entry: Uint8Array }[];
      for (const { path, entry } of rows) yield [path, entry];
      if (rows.length < PAGE_ROWS) return;
      from = `${rows.at(-1)!.path}\x01`;
    }
  }

  keys(): IteratorObject<string> {
    return this[Symbol.iterator]().map(([path]) => path);
  }

  values(): IteratorObject<Uint8Array> {
    return this[Symbol.iterator]().map(([, entry]) => entry);
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }
}

/** Nothing is ever committed, as the file is removed in the end. */
const SCHEMA = `
  PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -8192;
  BEGIN;
  CREATE TABLE entry(path TEXT PRIMARY KEY, entry BLOB NOT NULL) WITHOUT ROWID;
`;

const SQL = {
  count: "SELECT count(*) AS count FROM entry",
  get: "SELECT entry FROM entry WHERE path = ?",
  set: "INSERT OR REPLACE INTO entry VALUES(?, ?)",
  delete: "DELETE FROM entry WHERE path = ?",
  page: `SELECT path, entry FROM entry WHERE path >= ? ORDER BY path LIMIT ${PAGE_ROWS}`,
} as const;
