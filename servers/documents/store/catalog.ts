import { Database, reasonOf } from "lux9";
import { sqlitePaths } from "../../../lib/sqlite_paths.ts";
import { ignoreErrnoSync } from "../../../os/mod.ts";

/** All that a listing, a stat and the status need to know of a document. */
export interface Summary {
  /** A hash of the names of its chunks. */
  readonly listing: string;
  readonly isPresent: boolean;
  /** A hash of its JSON, and when that last changed on this node. */
  readonly digest: string;
  readonly timeMs: number;
  readonly size: number;
  readonly editSize: number;
  readonly conflicts: number;
  readonly problems: readonly string[];
}

/** An application's edits of a document that the server has refused. */
export interface Unsynced {
  /** The application's versions. The notice ends when the document has all of them. */
  readonly heads: readonly string[];
  readonly reason: string;
}

const TABLES = `
  CREATE TABLE documents (id TEXT PRIMARY KEY, summary TEXT, isStale INTEGER NOT NULL, needsUser INTEGER) WITHOUT ROWID;
  CREATE INDEX stale ON documents (id) WHERE isStale;
  CREATE INDEX needing ON documents (id) WHERE needsUser;
  CREATE TABLE names (name TEXT PRIMARY KEY, id TEXT NOT NULL, scan INTEGER) WITHOUT ROWID;
  CREATE INDEX byId ON names (id);`;
/** A stored catalog may lack these tables, whatever its format number, so opening it adds them. */
const ADDED_TABLES = [
  "CREATE TABLE IF NOT EXISTS unsynced (id TEXT PRIMARY KEY, heads TEXT NOT NULL, reason TEXT NOT NULL)",
  "CREATE TABLE IF NOT EXISTS storage AS SELECT lower(hex(randomblob(16))) AS id",
];
const PAGE = 100;

/**
 * An index of the store, so that idle documents take no memory. It holds none of their values. All but the notices of
 * refused edits can be rebuilt from the store.
 */
export class Catalog implements Disposable {
  #db: Database;
  #scan = Date.now();

  /** `onLost` is called if the index had to start again empty. */
  constructor(readonly path: string, readonly onLost: () => void) {
    try {
      this.#db = open(path);
      this.#db.get("PRAGMA synchronous = NORMAL");
      this.#db.get("PRAGMA cache_size = -256");
    } catch (thrown) {
      this.#db = this.#inMemory(thrown);
    }
  }

  /** Names this node's copy of the store to applications. */
  get storageId(): string {
    return this.#db.get<{ id: string }>("SELECT id FROM storage")!.id;
  }

  get(id: string): { summary?: Summary; isStale: boolean } {
    const row = this.#db.get<{ summary: string | null; isStale: number }>(
      "SELECT * FROM documents WHERE id = ?",
      id,
    );
    return { summary: row?.summary ? JSON.parse(row.summary) : undefined, isStale: row?.isStale !== 0 };
  }

  put(id: string, summary: Summary, isStale: boolean): void {
    const needsUser = summary.isPresent && summary.conflicts > 0 || summary.problems.length > 0;
    this.#write(
      "REPLACE INTO documents VALUES (?, ?, ?, ?)",
      id,
      JSON.stringify(summary),
      +isStale,
      +needsUser,
    );
  }

  remove(id: string): void {
    this.#write("DELETE FROM documents WHERE id = ?", id);
  }

  markStale(id: string): void {
    this.#write(
      "INSERT INTO documents (id, isStale) VALUES (?, 1) ON CONFLICT DO UPDATE SET isStale = 1 WHERE NOT isStale",
      id,
    );
  }

  markAllStale(): void {
    this.#write("UPDATE documents SET isStale = 1");
  }

  nextStale(after: string): string | undefined {
    return this.#db.get<{ id: string }>(
      "SELECT id FROM documents WHERE isStale AND id > ? ORDER BY id LIMIT 1",
      after,
    )?.id;
  }

  /** The first documents with conflicts or problems. */
  needingUser(): { id: string; summary: Summary }[] {
    return this.#db.all<{ id: string; summary: string }>(
      `SELECT id, summary FROM documents WHERE needsUser LIMIT ${PAGE}`,
    )
      .map(({ id, summary }) => ({ id, summary: JSON.parse(summary) }));
  }

  unsynced(id: string): Unsynced | undefined {
    const row = this.#db.get<{ heads: string; reason: string }>("SELECT * FROM unsynced WHERE id = ?", id);
    return row && { heads: JSON.parse(row.heads), reason: row.reason };
  }

  /** The newest comes first, since `lux9 status` shows only the first few. */
  allUnsynced(): { id: string; reason: string }[] {
    return this.#db.all(`SELECT id, reason FROM unsynced ORDER BY rowid DESC LIMIT ${PAGE}`);
  }

  setUnsynced(id: string, unsynced: Unsynced | undefined): void {
    if (!unsynced) return this.#write("DELETE FROM unsynced WHERE id = ?", id);
    this.#write(
      "REPLACE INTO unsynced VALUES (?, ?, ?)",
      id,
      JSON.stringify(unsynced.heads),
      unsynced.reason,
    );
  }

  /** The names of the documents' files. A document without a name is `ID.json`. */
  fileNames(withRemoved: boolean): string[] {
    return this.#db.all<{ file: string }>(
      `SELECT coalesce(name, id || '.json') AS file FROM documents LEFT JOIN names USING (id)
       WHERE ? OR coalesce(summary ->> 'isPresent', 1) ORDER BY file`,
      +withRemoved,
    ).map(({ file }) => file);
  }

  idOf(name: string): string | undefined {
    return this.#db.get<{ id: string }>("SELECT id FROM names WHERE name = ?", name)?.id;
  }

  nameOf(id: string): string | undefined {
    return this.#db.get<{ name: string }>("SELECT name FROM names WHERE id = ? ORDER BY name", id)?.name;
  }

  /** The names that the volume has made for a document that two nodes created under one name. */
  conflictNames(): string[] {
    return this.#db.all<{ name: string }>(
      `SELECT name FROM names WHERE name GLOB '*.json.conflict-*' LIMIT ${PAGE}`,
    )
      .map(({ name }) => name);
  }

  /** Two nodes that rename a document differently leave it with both names. */
  doubleNames(): { id: string; first: string; last: string }[] {
    return this.#db.all(
      "SELECT id, min(name) AS first, max(name) AS last FROM names GROUP BY id HAVING count(*) > 1",
    );
  }

  setName(name: string, id: string | undefined): void {
    if (id) this.#write("REPLACE INTO names VALUES (?, ?, ?)", name, id, this.#scan);
    else this.#write("DELETE FROM names WHERE name = ?", name);
  }

  /** Forgets the names that `scan` does not set. */
  async replaceNames(scan: () => Promise<void>): Promise<void> {
    this.#scan++;
    await scan();
    this.#write("DELETE FROM names WHERE scan <> ?", this.#scan);
  }

  [Symbol.dispose](): void {
    this.#db[Symbol.dispose]();
  }

  #write(sql: string, ...values: (string | number)[]): void {
    try {
      this.#db.run(sql, ...values);
    } catch (thrown) {
      this.#db[Symbol.dispose]();
      this.#db = this.#inMemory(thrown);
      this.#db.run(sql, ...values);
      this.onLost();
    }
  }

  /** A full disk or a damaged index must not keep anybody from reading. */
  #inMemory(thrown: unknown): Database {
    console.error(`The index is kept in memory until the next start. ${reasonOf(thrown)}`);
    for (const path of sqlitePaths(this.path)) {
      ignoreErrnoSync(["ENOENT", "EROFS"], () => Deno.removeSync(path));
    }
    return open(":memory:");
  }
}

function open(path: string): Database {
  using failing = new DisposableStack();
  const db = failing.use(new Database(path, [TABLES]));
  for (const table of ADDED_TABLES) db.run(table);
  failing.move();
  return db;
}
