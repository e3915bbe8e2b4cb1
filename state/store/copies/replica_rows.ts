import type { DatabaseSync, StatementSync } from "node:sqlite";
import { statementsOf } from "../statements.ts";

/** A copy that was let into the volume. */
export interface CopyRow {
  readonly key: Uint8Array;
  /** When, seconds since 1970. */
  readonly since: number;
  /** What it last called itself; null where nobody heard it. */
  readonly name: string | null;
}

/** What an incarnation of a copy said that it has, packed. */
export interface StatementRow {
  readonly author: Uint8Array;
  /** 0 for the newest; 1 for the one before, until that counts. */
  readonly slot: 0 | 1;
  readonly bytes: Uint8Array;
  /** Which copy said so, and when by its own clock, seconds since 1970. */
  readonly key: Uint8Array;
  readonly time: number;
  /** When that was heard here, by the clock of this machine. */
  readonly heard: number;
  /** Of each author the number of the last record, as packSeen packs them: `bytes` tell it too, to whoever knows statements. */
  readonly numbers: Uint8Array;
}

/** What the database knows of other copies. */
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

  /** Whatever was heard later than now was so by a clock that was ahead. Seconds since 1970. */
  noteNow(nowSec: number): void {
    this.#sql.heardNow.run(nowSec, nowSec);
    this.#sql.letInNow.run(nowSec, nowSec);
  }

  /** Those of an incarnation. */
  removeStatements(author: Uint8Array): void {
    this.#sql.removeStatements.run(author);
  }

  /** What a copy last called itself. */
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
