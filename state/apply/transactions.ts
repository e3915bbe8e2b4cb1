import type { DatabaseSync } from "node:sqlite";
import type { DatabaseGuard } from "../guard/mod.ts";
import { type IndexWriter, transaction } from "../store/mod.ts";
import type { ContentWriter } from "../contents/mod.ts";

export interface TransactionsOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly contents: ContentWriter;
  readonly guard: DatabaseGuard;
  /** Called first in every transaction that `record` runs. */
  begin(): void;
}

/** Runs atomic transactions on a volume's database and its packs together. */
export class Transactions {
  readonly #options: TransactionsOptions;

  constructor(options: TransactionsOptions) {
    this.#options = options;
  }

  /**
   * Runs a transaction that becomes a record of history. `act` returns the number of the last operation that
   * it applied.
   */
  record(act: () => number): void {
    const { guard, contents, index, begin } = this.#options;
    guard.recordCheckpoint();
    const mark = contents.mark();
    index.begin();
    try {
      begin();
      const applied = act();
      // The chunks must be durable before the rows that refer to them.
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

  /** Runs a small transaction that is not part of history. */
  write(act: () => void): void {
    const { guard, db } = this.#options;
    guard.recordCheckpoint();
    transaction(db, act);
  }
}
