import type { DatabaseSync, StatementSync } from "node:sqlite";
import { statementsOf } from "../statements.ts";

/** A replica that was admitted to the volume. */
export interface CopyRow {
  readonly key: Uint8Array;
  /** The time of admission, in seconds since 1970. */
  readonly since: number;
  /** The name that the replica last gave itself, or null if unknown. */
  readonly name: string | null;
}

/** A statement: the version vector that a replica's incarnation announced, packed. */
export interface StatementRow {
  readonly author: Uint8Array;
  /** 0 for the newest statement. 1 for the previous one, which is kept until the newest takes effect. */
  readonly slot: 0 | 1;
  readonly bytes: Uint8Array;
  /** The replica that made the statement, and the time by its own clock, in seconds since 1970. */
  readonly key: Uint8Array;
  readonly time: number;
  /** The time at which the statement arrived, by this machine's clock. */
  readonly heard: number;
  /**
   * The version vector, as `packSeen` packs it. It repeats part of `bytes`, for code that cannot parse
   * statements.
   */
  readonly numbers: Uint8Array;
}

export class ReplicaRows {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
  }

  all(): CopyRow[] {
    return this.#sql.copies.all() as unknown as CopyRow[];
  }

  has(key: Uint8Array): boolean {
    return this.#sql.copy.get(key) !== undefined;
  }

  statements(): StatementRow[] {
    return this.#sql.statements.all() as unknown as StatementRow[];
  }

  putStatement({ author, slot, bytes, key, time, heard, numbers }: StatementRow): void {
    this.#sql.putStatement.run(author, slot, bytes, key, time, heard, numbers);
  }

  /** Clamps local times that lie in the future: they came from a clock that was ahead. */
  noteNow(nowSec: number): void {
    this.#sql.heardNow.run(nowSec, nowSec);
    this.#sql.letInNow.run(nowSec, nowSec);
  }

  removeStatements(author: Uint8Array): void {
    this.#sql.removeStatements.run(author);
  }

  /** The name that a replica last gave itself. */
  name(key: Uint8Array): string | undefined {
    return (this.#sql.name.get(key) as { name: string | null } | undefined)?.name ?? undefined;
  }

  setName(key: Uint8Array, name: string): void {
    this.#sql.setName.run(name, key);
  }
}

const SQL = {
  copies: "SELECT key, since, name FROM copy",
  name: "SELECT name FROM copy WHERE key = ?",
  setName: "UPDATE copy SET name = ? WHERE key = ?",
  copy: "SELECT 1 FROM copy WHERE key = ?",
  statements: "SELECT author, slot, bytes, key, time, heard, numbers FROM statement",
  putStatement:
    "INSERT OR REPLACE INTO statement(author, slot, bytes, key, time, heard, numbers) VALUES(?, ?, ?, ?, ?, ?, ?)",
  heardNow: "UPDATE statement SET heard = ? WHERE heard > ?",
  letInNow: "UPDATE copy SET since = ? WHERE since > ?",
  removeStatements: "DELETE FROM statement WHERE author = ?",
} as const;
