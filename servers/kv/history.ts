import { type Database, NineError } from "lux9";
import type { Limits } from "./limits.ts";

/** The `until` of a present version. */
const NEVER = Number.MAX_SAFE_INTEGER;
/** Counted for each commit and each old version, so that empty ones are bounded too. */
const ROW_BYTES = 512;
/** A line of the log names at most this many keys. */
const LOGGED_KEYS_MAX = 16;

/** A version is the value of its key from the commit `since` to the one before `until`. Commit 0 is the empty store. */
export const HISTORY_SCHEMA = `
  CREATE TABLE versions (
    name TEXT NOT NULL, file INTEGER NOT NULL, since INTEGER NOT NULL, until INTEGER NOT NULL,
    timeMs INTEGER NOT NULL, value BLOB NOT NULL) STRICT;
  CREATE UNIQUE INDEX by_name ON versions (name, until);
  CREATE INDEX by_file ON versions (file, until);
  CREATE INDEX by_until ON versions (until);
  CREATE TABLE commits (
    id INTEGER PRIMARY KEY, keys INTEGER NOT NULL, bytes INTEGER NOT NULL, retiredBytes INTEGER NOT NULL, entry TEXT) STRICT;
  INSERT INTO commits VALUES (0, 0, 0, 0, NULL);`;
const KEY = "name, file, length(value) AS size, timeMs";

export interface Key {
  readonly name: string;
  /** The key's identity as a file, which survives a rename. */
  readonly file: number;
  readonly size: number;
  readonly timeMs: number;
}

/** A null value removes the key. */
export interface Update {
  readonly name: string;
  readonly file: number;
  readonly value: Uint8Array | null;
}

export type Cause =
  & { readonly user: string }
  & (
    | { readonly action: "write" | "remove" | "rename" }
    | { readonly action: "commit"; readonly transaction: string }
    | { readonly action: "rollback"; readonly target: number }
  );

export type LogEntry = Cause & {
  readonly commit: number;
  readonly time: string;
  readonly set: string[];
  readonly removed: string[];
  /** Further keys that changed. */
  more: number;
};

/** The totals after a commit. */
interface Totals {
  id: number;
  keys: number;
  bytes: number;
  /** Of all versions that were ever replaced or removed. */
  retiredBytes: number;
}

/** The keys as of each commit that is kept. The caller wraps changes in an SQL transaction. */
export class History {
  constructor(readonly db: Database, readonly limits: Limits) {}

  head(): Totals {
    return this.db.get("SELECT id, keys, bytes, retiredBytes FROM commits ORDER BY id DESC LIMIT 1")!;
  }

  oldest(): number {
    return this.db.get<{ id: number }>("SELECT min(id) AS id FROM commits")!.id;
  }

  find(at: number, by: "name" | "file", wanted: string | number): Key | undefined {
    return this.db.get(
      `SELECT ${KEY} FROM versions WHERE ${by} = ?2 AND until > ?1 AND since <= ?1`,
      at,
      wanted,
    );
  }

  value(at: number, name: string): Uint8Array {
    const sql = "SELECT value FROM versions WHERE name = ?2 AND until > ?1 AND since <= ?1";
    return this.db.get<{ value: Uint8Array }>(sql, at, name)!.value;
  }

  list(at: number, afterFile: number, count: number): Key[] {
    const sql = `SELECT ${KEY} FROM versions INDEXED BY by_file
      WHERE file > ?2 AND until > ?1 AND since <= ?1 ORDER BY file LIMIT ?3`;
    return this.db.all(sql, at, afterFile, count);
  }

  hasChanged(name: string, after: number): boolean {
    const sql = `SELECT 1 FROM versions WHERE name = ?2 AND until > ?1 AND (since > ?1 OR until < ${NEVER})`;
    return this.db.get(sql, after, name) !== undefined;
  }

  changedNames(after: number): string[] {
    const sql = `SELECT DISTINCT name FROM versions WHERE until > ?1 AND (since > ?1 OR until < ${NEVER})`;
    return this.db.all<{ name: string }>(sql, after).map(({ name }) => name);
  }

  log(): LogEntry[] {
    const after = Math.max(0, this.head().id - this.limits.historyCommits);
    const sql = "SELECT entry FROM commits WHERE id > ? ORDER BY id";
    return this.db.all<{ entry: string }>(sql, after).map(({ entry }) => JSON.parse(entry));
  }

  /** `updates` name each key once. */
  commit(updates: Iterable<Update>, cause: Cause, timeMs: number): void {
    const before = this.head();
    const next = { ...before, id: before.id + 1, retiredBytes: before.retiredBytes + ROW_BYTES };
    const time = new Date(timeMs).toISOString();
    const entry: LogEntry = { commit: next.id, time, ...cause, set: [], removed: [], more: 0 };
    for (const { name, file, value } of updates) {
      const old = this.find(before.id, "name", name);
      if (!old && !value) continue;
      if (old) {
        this.db.run(`UPDATE versions SET until = ? WHERE name = ? AND until = ${NEVER}`, next.id, name);
        next.retiredBytes += old.size + ROW_BYTES;
      }
      if (value) {
        this.db.run(
          `INSERT INTO versions VALUES (?, ?, ?, ${NEVER}, ?, ?)`,
          name,
          file,
          next.id,
          timeMs,
          value,
        );
      }
      next.keys += (value ? 1 : 0) - (old ? 1 : 0);
      next.bytes += (value?.length ?? 0) - (old?.size ?? 0);
      if (entry.set.length + entry.removed.length >= LOGGED_KEYS_MAX) entry.more++;
      else (value ? entry.set : entry.removed).push(name);
    }
    this.#checkLimits(before, next);
    const sql = "INSERT INTO commits VALUES (?, ?, ?, ?, ?)";
    this.db.run(sql, next.id, next.keys, next.bytes, next.retiredBytes, JSON.stringify(entry));
  }

  /** Throws if a commit that gives a key a value of this size would exceed a limit now. */
  checkValue(name: string, size: number): void {
    const head = this.head();
    const old = this.find(head.id, "name", name);
    const keys = head.keys + (old ? 0 : 1);
    const bytes = head.bytes + size - (old?.size ?? 0);
    this.#checkLimits(head, { ...head, keys, bytes });
  }

  /** The updates that lead from the present to an earlier commit. */
  *undo(target: number): Iterable<Update> {
    const oldest = this.oldest();
    const head = this.head().id;
    if (target < oldest || target > head) {
      throw new NineError(
        "EINVAL",
        `There is no commit ${target} to go back to: choose from ${oldest} to ${head}`,
      );
    }
    for (const name of this.changedNames(target)) {
      const key = this.find(target, "name", name);
      yield key ? { ...key, value: this.value(target, name) } : { name, file: 0, value: null };
    }
  }

  /** Forgets the oldest commits. Those from `needed` on go only if their versions take too many bytes. */
  prune(needed: number): void {
    const head = this.head();
    const { id } = this.db.get<{ id: number }>(
      "SELECT id FROM commits WHERE id >= ? AND retiredBytes >= ? ORDER BY id LIMIT 1",
      Math.min(needed, head.id - this.limits.historyCommits),
      head.retiredBytes - this.limits.historyBytes,
    )!;
    this.db.run("DELETE FROM versions WHERE until <= ?", id);
    this.db.run("DELETE FROM commits WHERE id < ?", id);
  }

  /** Forgets the commits before `needed`, and one of their values, which keeps SQLite's log short. False if none was left. */
  forgetSome(needed: number): boolean {
    this.db.run("DELETE FROM commits WHERE id < ?", needed);
    return this.db.run(
      "DELETE FROM versions WHERE rowid = (SELECT rowid FROM versions WHERE until <= ?)",
      needed,
    ) > 0;
  }

  #checkLimits(before: Totals, next: Totals): void {
    for (const unit of ["keys", "bytes"] as const) {
      if (next[unit] <= Math.max(this.limits[unit], before[unit])) continue;
      const limit = `the limit is ${this.limits[unit]}: remove keys`;
      throw new NineError("EDQUOT", `The store would have ${next[unit]} ${unit}; ${limit}`);
    }
  }
}
