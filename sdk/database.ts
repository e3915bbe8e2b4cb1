import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { NineError } from "../9p/mod.ts";
import { openSqlite } from "../lib/sqlite.ts";

const SQLITE_BUSY = 5;
const SQLITE_FULL = 13;
/** How long to wait for the lock of a process that is exiting. */
const LOCK_WAIT_MS = 1000;

/**
 * An SQLite database that belongs to one process. A full disk is ENOSPC.
 *
 * @example A server would open `${stateFolder}/notes.db`
 * ```ts
 * import assert from "node:assert/strict";
 * import { Database } from "lux9";
 *
 * using db = new Database(":memory:", ["CREATE TABLE notes (text TEXT)"]);
 * db.transaction(() => db.run("INSERT INTO notes VALUES (?)", "milk"));
 * assert.equal(db.get<{ text: string }>("SELECT text FROM notes")?.text, "milk");
 * ```
 */
export class Database implements Disposable {
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  #syncs: boolean | undefined;

  /** `migrations` are SQL scripts. Each runs once in the life of the file, so a new version only appends to them. */
  constructor(readonly path: string, migrations: readonly string[]) {
    this.#db = openSqlite(path);
    try {
      this.#db.exec(`PRAGMA busy_timeout = ${LOCK_WAIT_MS}; PRAGMA locking_mode = EXCLUSIVE`);
      // A server may not write to /tmp.
      this.#db.exec("PRAGMA temp_store = MEMORY; PRAGMA foreign_keys = ON");
      this.#migrate(migrations);
    } catch (thrown) {
      this.#db.close();
      throw this.#explained(thrown);
    }
  }

  /** The first row of a query. */
  get<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
    try {
      return this.#prepared(sql).get(...values) as Row | undefined;
    } catch (thrown) {
      throw this.#explained(thrown);
    }
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#prepared(sql).all(...values) as Row[];
  }

  /** Returns the number of rows that changed. */
  run(sql: string, ...values: SQLInputValue[]): number {
    try {
      return Number(this.#prepared(sql).run(...values).changes);
    } catch (thrown) {
      throw this.#explained(thrown);
    }
  }

  /**
   * Does all of `change`, or nothing if it throws. Afterwards the change survives a crash of the process, and unless
   * `syncs` is false also a loss of power.
   */
  transaction<T>(change: () => T, { syncs = true }: { syncs?: boolean } = {}): T {
    if (syncs !== this.#syncs) this.#db.exec(`PRAGMA synchronous = ${syncs ? "FULL" : "NORMAL"}`);
    this.#syncs = syncs;
    try {
      this.run("BEGIN IMMEDIATE");
      const result = change();
      this.run("COMMIT");
      return result;
    } catch (thrown) {
      // After some errors SQLite has rolled back by itself.
      if (this.#db.isTransaction) this.#db.exec("ROLLBACK");
      throw this.#explained(thrown);
    }
  }

  [Symbol.dispose](): void {
    if (this.#db.isOpen) this.#db.close();
  }

  #migrate(migrations: readonly string[]): void {
    const format = this.get<{ user_version: number }>("PRAGMA user_version")!.user_version;
    if (format > migrations.length) {
      throw new NineError(
        "EINVAL",
        `${this.path} has format ${format}, and this version knows ${migrations.length}: run a newer one`,
      );
    }
    // Not by `exec`, whose errors have no code in Deno.
    if (format === 0) {
      for (const setting of ["auto_vacuum = FULL", "journal_mode = WAL"]) this.get(`PRAGMA ${setting}`);
    }
    if (format === migrations.length) return;
    this.transaction(() => {
      for (const script of migrations.slice(format)) this.#db.exec(script);
      this.#db.exec(`PRAGMA user_version = ${migrations.length}`);
    });
  }

  #prepared(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (!statement) this.#statements.set(sql, statement = this.#db.prepare(sql));
    return statement;
  }

  #explained(thrown: unknown): unknown {
    switch ((thrown as { errcode?: number } | null)?.errcode) {
      case SQLITE_FULL:
        return new NineError("ENOSPC", `The disk of ${this.path} is full, and nothing was changed`);
      case SQLITE_BUSY:
        return new NineError("EBUSY", `Another process has ${this.path} open: stop it first`);
      default:
        return thrown;
    }
  }
}
