import { NineError, type Reserve } from "lux9";
import type { History, Key, Update } from "./history.ts";
import { TRANSACTION_BYTES_MAX, TRANSACTION_KEYS_MAX } from "./limits.ts";

/** `touched` has each key that a transaction has looked for. `file` is set once it has changed the key. */
export const TRANSACTIONS_SCHEMA = `
  CREATE TABLE transactions (
    id INTEGER PRIMARY KEY, name TEXT NOT NULL, user TEXT NOT NULL,
    base INTEGER NOT NULL, usedMs INTEGER NOT NULL, hasListed INTEGER NOT NULL, drafts INTEGER NOT NULL) STRICT;
  CREATE TABLE touched (
    tx INTEGER NOT NULL REFERENCES transactions ON DELETE CASCADE, name TEXT NOT NULL,
    file INTEGER, timeMs INTEGER, value BLOB, PRIMARY KEY (tx, name)) STRICT;
  CREATE INDEX touched_by_file ON touched (tx, file);`;
const WRITTEN =
  "SELECT name, file, length(value) AS size, timeMs FROM touched WHERE tx = ? AND value IS NOT NULL";

export interface TransactionRow {
  readonly id: number;
  readonly name: string;
  readonly user: string;
  /** The commit that it began from. */
  readonly base: number;
  readonly usedMs: number;
  readonly hasListed: number;
  /** Files that were written, and have not been stored since. If none of them is open, their writes are lost. */
  readonly drafts: number;
}

/**
 * A snapshot with changes on top. It takes no locks. Its commit fails if anything that it has seen or changed is
 * different by then, so transactions have the effect of running one after the other.
 */
export class Transaction {
  constructor(
    readonly history: History,
    readonly reserve: Reserve,
    readonly row: TransactionRow,
    readonly now: () => number,
  ) {}

  find(by: "name" | "file", wanted: string | number): Key | undefined {
    const { history, row: { id, base } } = this;
    // That a key is missing counts as a read too.
    if (by === "name" && !this.#touched(`${wanted}`)) {
      this.#change(() => history.db.run("INSERT INTO touched (tx, name) VALUES (?, ?)", id, wanted));
    }
    const written = history.db.get<Key>(`${WRITTEN} AND ${by} = ?`, id, wanted);
    if (written) return written;
    const key = history.find(base, by, wanted);
    return key && !this.#isChanged(key.name) ? key : undefined;
  }

  value(name: string): Uint8Array {
    const { history, row: { id, base } } = this;
    const sql = "SELECT value FROM touched WHERE tx = ? AND name = ?";
    return history.db.get<Update>(sql, id, name)?.value ?? history.value(base, name);
  }

  list(afterFile: number, count: number): Key[] {
    const { history, row: { id, base, hasListed } } = this;
    if (!hasListed) {
      this.#change(() => history.db.run("UPDATE transactions SET hasListed = 1 WHERE id = ?", id));
    }
    for (;;) {
      const old = history.list(base, afterFile, count);
      const lastFile = old.at(-1)?.file ?? Number.MAX_SAFE_INTEGER;
      const written = history.db.all<Key>(`${WRITTEN} AND file > ? AND file <= ?`, id, afterFile, lastFile);
      const keys = [...old.filter(({ name }) => !this.#isChanged(name)), ...written];
      if (keys.length > 0 || old.length === 0) return keys.sort((a, b) => a.file - b.file);
      afterFile = lastFile;
    }
  }

  update(updates: readonly Update[]): void {
    const sql = "REPLACE INTO touched VALUES (?, ?, ?, ?, ?)";
    this.#change(() => {
      for (const { name, file, value } of updates) {
        this.history.db.run(sql, this.row.id, name, file, this.now(), value);
      }
    }, updates.some(({ value }) => value) ? "grow" : "shrink");
  }

  updates(): Update[] {
    const sql = "SELECT name, file, value FROM touched WHERE tx = ? AND file IS NOT NULL ORDER BY name";
    return this.history.db.all(sql, this.row.id);
  }

  /** A key whose change forbids the commit. */
  conflict(): string | undefined {
    const { history, row: { id, base, hasListed } } = this;
    const touched = history.db.all<{ name: string }>("SELECT name FROM touched WHERE tx = ?", id);
    const changed = touched.find(({ name }) => history.hasChanged(name, base));
    if (changed || !hasListed) return changed?.name;
    const head = history.head().id;
    const exists = (at: number, name: string) => history.find(at, "name", name) !== undefined;
    return history.changedNames(base).find((name) => exists(base, name) !== exists(head, name));
  }

  counts(): { touched: number; changed: number; bytes: number } {
    const sql = `SELECT count(*) AS touched, count(file) AS changed, total(length(value)) AS bytes
      FROM touched WHERE tx = ?`;
    return this.history.db.get(sql, this.row.id)!;
  }

  #touched(name: string): { file: number | null } | undefined {
    return this.history.db.get("SELECT file FROM touched WHERE tx = ? AND name = ?", this.row.id, name);
  }

  #isChanged(name: string): boolean {
    return (this.#touched(name)?.file ?? null) !== null;
  }

  #change(change: () => void, how: "grow" | "shrink" = "shrink"): void {
    this.reserve[how](() => {
      change();
      this.history.db.run("UPDATE transactions SET usedMs = ? WHERE id = ?", this.now(), this.row.id);
      const { touched, bytes } = this.counts();
      if (touched <= TRANSACTION_KEYS_MAX && bytes <= TRANSACTION_BYTES_MAX) return;
      throw new NineError(
        "EDQUOT",
        `The transaction would have ${touched} keys and ${bytes} bytes; ` +
          `the limits are ${TRANSACTION_KEYS_MAX} and ${TRANSACTION_BYTES_MAX}: split it`,
      );
    });
  }
}
