import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { DocId } from "../../tree/mod.ts";
import { statementsOf } from "../statements.ts";

/**
 * The documents that were trimmed before all replicas had seen their tombstones, and so must be trimmed
 * again.
 */
export class UntrimmedDocuments {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
  }

  /**
   * `mark` measures the other replicas' progress at the time of trimming. It grows as they receive records.
   */
  add(doc: DocId, mark: number): void {
    this.#sql.add.run(doc, mark);
  }

  remove(doc: DocId): void {
    this.#sql.remove.run(doc);
  }

  /** The documents that are unchanged since record `within`, and were last trimmed at a lower mark. */
  due(within: number, mark: number): DocId[] {
    return (this.#sql.due.all(mark, within) as { doc: DocId }[]).map(({ doc }) => doc);
  }
}

const SQL = {
  add: "INSERT OR REPLACE INTO untrimmed(doc, mark) VALUES(?, ?)",
  remove: "DELETE FROM untrimmed WHERE doc = ?",
  due: "SELECT doc FROM untrimmed WHERE mark < ? " +
    "AND coalesce((SELECT max(id) FROM change WHERE change.doc = untrimmed.doc), 0) <= ?",
} as const;
