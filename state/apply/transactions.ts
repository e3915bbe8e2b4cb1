import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { DatabaseGuard } from "../guard/mod.ts";
import { type IndexWriter, statementsOf } from "../store/mod.ts";
import type { ContentWriter } from "../contents/mod.ts";

export interface TransactionsOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly contents: ContentWriter;
  readonly guard: DatabaseGuard;
  /** Called in each transaction with a record of history, before anything else. */
  begin(): void;
}

const SQL = { begin: "BEGIN IMMEDIATE", commit: "COMMIT", rollback: "ROLLBACK" };

/** The transactions of a volume's database: everything that is done in one is there, with its contents, or nothing of it. */
export class Transactions {
  readonly #options: TransactionsOptions;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(options: TransactionsOptions) {
    this.#options = options;
    this.#sql = statementsOf(options.db, SQL);
  }

  /** A transaction and a record of history. `act` tells the last operation that is applied with it. */
  record(act: () => number): void {
    const { guard, contents, index, begin } = this.#options;
    guard.pay();
    const mark = contents.mark();
    index.begin();
    try {
      begin();
      const applied = act();
      // What the rows refer to is on disk before they can be.
      contents.sync();
      index.commit(applied);
    } catch (thrown) {
      try {
        index.rollback();
      } finally {
        contents.backTo(mark);
      }
      throw thrown;
    }
  }

  /** Something small, in a transaction of its own. */
  write(act: () => void): void {
    const { guard, db } = this.#options;
    guard.pay();
    this.#sql.begin.all();
    try {
      act();
      this.#sql.commit.all();
    } catch (thrown) {
      if (db.isTransaction) this.#sql.rollback.all();
      throw thrown;
    }
  }
}
