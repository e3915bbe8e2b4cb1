/** Sessions and their changes, in a database that the node and all `lux9 mcp` processes of a home share. */
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { NineError, type Scope } from "../../9p/mod.ts";
import { diskFull, roomAt } from "../../state/disk/mod.ts";

export interface Session {
  readonly id: string;
  /** ISO 8601. */
  readonly started: string;
  readonly user: string;
  readonly scopes?: readonly Scope[];
  /** The access token; undefined on stdio. */
  readonly tokenId?: string;
  /** The name that the agent gives. */
  readonly client: string;
  /** An undo is a session too: the id of the one that it takes back. */
  readonly undoes?: string;
}

/** The state of a path. A file is known by its contents, so that sessions can be undone one after the other. */
export type State = "absent" | "directory" | "other" | `sha256:${string}`;

export interface Change {
  readonly number: number;
  readonly path: string;
  readonly before: State;
  readonly after: State;
  /** A change is `begun` before it is made. It stays so if the process dies. */
  readonly status: "begun" | "done" | "undone";
}

/** A file as it was before a change. */
export interface Backup {
  readonly bytes: Uint8Array;
  readonly mode: number;
  readonly owner: string;
  readonly group: string;
  /** `user.*` attributes and the access list, in base64. */
  readonly xattrs: Readonly<Record<string, string>>;
}

const KEPT_MS = 30 * 24 * 3600 * 1000;
const BYTES_PER_USER_MAX = 1024 ** 3;
/** The bytes charged for a change beside its backup, which bounds their number. */
const CHANGE_BYTES = 8192;
/** Of one user's sessions that changed nothing. */
const EMPTY_SESSIONS_MAX = 200;
/** The part of the disk's reserve that backups may take, so that small files can be removed from a full disk. */
const RESERVE_PART = 1 / 4;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS sessions (id TEXT PRIMARY KEY, user TEXT, active INTEGER, json TEXT);
  CREATE TABLE IF NOT EXISTS changes (
    number INTEGER PRIMARY KEY AUTOINCREMENT, session TEXT REFERENCES sessions ON DELETE CASCADE,
    path TEXT, before TEXT, after TEXT, status TEXT, cost INTEGER);
  CREATE INDEX IF NOT EXISTS changes_of_session ON changes (session, cost);
  CREATE TABLE IF NOT EXISTS backups (
    change INTEGER PRIMARY KEY REFERENCES changes ON DELETE CASCADE, json TEXT, bytes BLOB);`;

export function newSession(who: Omit<Session, "id" | "started">): Session {
  return { id: crypto.getRandomValues(new Uint8Array(6)).toHex(), started: new Date().toISOString(), ...who };
}

export class Journal implements Disposable {
  readonly #db: DatabaseSync;
  readonly #home: string;

  constructor(home: string, readonly bytesPerUserMax = BYTES_PER_USER_MAX) {
    Deno.mkdirSync(join(home, "mcp"), { recursive: true, mode: 0o700 });
    this.#db = openSqlite(join(home, "mcp", "sessions.sqlite"));
    this.#home = home;
    this.#db.exec("PRAGMA busy_timeout = 5000");
    // Setting this writes even where it is set, which a full disk refuses.
    const isNew = this.#db.prepare("PRAGMA page_count").get()!.page_count === 0;
    this.#writing(() => this.#db.exec(`${isNew ? "PRAGMA auto_vacuum = FULL;" : ""}${SCHEMA}`));
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }

  /** Lists a new session, and forgets old ones. */
  start(session: Session): Session {
    this.#transaction(() => {
      this.#touch(session);
      this.#db.prepare(
        `DELETE FROM sessions WHERE active < ? OR id IN (
          SELECT id FROM sessions WHERE user = ? AND id NOT IN (SELECT session FROM changes)
          ORDER BY active DESC LIMIT -1 OFFSET ${EMPTY_SESSIONS_MAX})`,
      ).run(Date.now() - KEPT_MS, session.user);
    });
    return session;
  }

  /** Oldest first. */
  sessions(): Session[] {
    return this.#sessions("ORDER BY rowid");
  }

  find(id: string): Session | undefined {
    return this.#sessions("WHERE id = ?", id)[0];
  }

  /** The session that made the latest change. */
  lastWriter(): Session | undefined {
    return this.#sessions("WHERE id = (SELECT session FROM changes ORDER BY number DESC LIMIT 1)")[0];
  }

  /** The session of that token and client that has started or changed something since `sinceMs`. */
  recent(tokenId: string, client: string, sinceMs: number): Session | undefined {
    const same = "json ->> 'tokenId' = ? AND json ->> 'client' = ?";
    return this.#sessions(
      `WHERE active > ? AND ${same} ORDER BY active DESC LIMIT 1`,
      sinceMs,
      tokenId,
      client,
    )[0];
  }

  forget(id: string): void {
    this.#db.prepare("DELETE FROM sessions WHERE id = ?").run(id);
  }

  /** Durably notes a change that is about to be made, and returns its number. EDQUOT if the user's backups are full, ENOSPC if the disk is. */
  begin(
    session: Session,
    { path, before, after }: Omit<Change, "number" | "status">,
    backup?: Backup,
  ): number {
    const json = JSON.stringify({ ...backup, bytes: undefined });
    const cost = CHANGE_BYTES + json.length + (backup?.bytes.length ?? 0);
    const { available, reserve } = roomAt(this.#home);
    if (available - cost < reserve * (1 - RESERVE_PART)) throw diskFull("the undo data");
    return this.#transaction(() => {
      const { used } = this.#db.prepare(
        "SELECT total(cost) AS used FROM changes JOIN sessions ON session = id WHERE user = ?",
      ).get(session.user)!;
      // An agent that has filled the room must still be undone.
      if (!session.undoes && Number(used) + cost > this.bytesPerUserMax) {
        throw new NineError(
          "EDQUOT",
          `The undo data of ${session.user} would exceed ${this.bytesPerUserMax} bytes: lux9 mcp forget makes room`,
        );
      }
      this.#touch(session);
      const number = this.#db.prepare("INSERT INTO changes VALUES (NULL, ?, ?, ?, ?, 'begun', ?)")
        .run(session.id, path, before, after, cost).lastInsertRowid;
      if (backup) this.#db.prepare("INSERT INTO backups VALUES (?, ?, ?)").run(number, json, backup.bytes);
      return Number(number);
    });
  }

  mark(numbers: readonly number[], status: Change["status"]): void {
    this.#db.prepare("UPDATE changes SET status = ? WHERE number IN (SELECT value FROM json_each(?))")
      .run(status, JSON.stringify(numbers));
  }

  /** Drops a change that was not made. */
  cancel(number: number): void {
    this.#db.prepare("DELETE FROM changes WHERE number = ?").run(number);
  }

  /** Oldest first. */
  changes(id: string): Change[] {
    return this.#db.prepare(
      "SELECT number, path, before, after, status FROM changes WHERE session = ? ORDER BY number",
    )
      .all(id) as unknown as Change[];
  }

  backup(number: number): Backup {
    const row = this.#db.prepare("SELECT json, bytes FROM backups WHERE change = ?").get(number);
    if (!row) throw new NineError("ENOENT", "The session was forgotten meanwhile");
    return { ...JSON.parse(String(row.json)), bytes: row.bytes ?? new Uint8Array() };
  }

  #sessions(clause: string, ...values: (string | number)[]): Session[] {
    return this.#db.prepare(`SELECT json FROM sessions ${clause}`).all(...values)
      .map(({ json }) => JSON.parse(String(json)));
  }

  #touch(session: Session): void {
    this.#db.prepare(
      "INSERT INTO sessions VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET active = excluded.active",
    )
      .run(session.id, session.user, Date.now(), JSON.stringify(session));
  }

  #transaction<T>(work: () => T): T {
    return this.#writing(() => {
      this.#db.exec("BEGIN IMMEDIATE");
      try {
        const result = work();
        this.#db.exec("COMMIT");
        return result;
      } finally {
        if (this.#db.isTransaction) this.#db.exec("ROLLBACK");
      }
    });
  }

  /** SQLite's errors from `exec` have no number, so the disk is asked whether it is the cause. */
  #writing<T>(work: () => T): T {
    try {
      return work();
    } catch (thrown) {
      throw thrown instanceof NineError || roomAt(this.#home).free > 0 ? thrown : diskFull("the undo data");
    }
  }
}
