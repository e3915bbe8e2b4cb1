import type { DatabaseSync, StatementSync } from "node:sqlite";
import { checkEdge, type EdgeRow } from "../edge_row.ts";
import { statementsOf } from "../statements.ts";

/** A name, the directory that it is in, and the file that it leads to. */
export interface Named extends EdgeRow {
  readonly parent: number;
}

/** A range of the journal, which compares the tree after record `from` with the tree after record `to`. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Rows read per query. */
const PAGE = 1000;

/**
 * Finds the changes between two journal records by the `until` of past rows. The cost is proportional to the
 * difference, however large the tree is. No statement stays open between pages, so the index may be renewed
 * meanwhile.
 */
export class ChangeReader {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
  }

  /**
   * Pages of the files that existed after record `from`, and were changed or deleted by `to`. A directory
   * counts as changed when it gains or loses a name. A page may be empty.
   */
  *files(span: Span): Generator<number[]> {
    for (const rows of this.endedRows(span)) {
      yield rows.flatMap(({ ino, since }) => since <= span.from ? [ino] : []);
    }
  }

  /** Pages of the names that existed after record `from`, and were removed by `to`. */
  *gone({ from, to }: Span): Generator<Named[]> {
    for (let at = { until: from, eid: Number.MAX_SAFE_INTEGER };;) {
      const rows = this.#sql.gone.all(at.until, at.eid, to, PAGE) as unknown as NameGone[];
      yield rows.map(checked).filter((_, i) => rows[i].since <= from);
      if (rows.length < PAGE) return;
      at = rows[rows.length - 1];
    }
  }

  /** The names that a directory gained after record `from`, and still had after `to`. */
  come(parent: number, { from, to }: Span): Named[] {
    const rows = this.#sql.come.all(parent, from, to, parent, from, to, to) as unknown as NameRow[];
    return rows.map(checked);
  }

  /** Like `files`, but with every row that ended in the span, also if it began there. */
  *endedRows({ from, to }: Span): Generator<FileGone[]> {
    for (let at = { until: from, ino: Number.MAX_SAFE_INTEGER };;) {
      // Versions that began and ended within one record sort after the row before them, so they may be
      // skipped.
      const rows = this.#sql.files.all(at.until, at.ino, to, PAGE) as unknown as FileGone[];
      yield rows;
      if (rows.length < PAGE) return;
      at = rows[rows.length - 1];
    }
  }

  /** Pages of the names that a directory gained in the span, also those that it lost again. `until` is null for the others. */
  *begunNames(
    parent: number,
    { from, to }: Span,
  ): Generator<(Named & { since: number; until: number | null })[]> {
    for (let eid = 0;;) {
      const bounds = [parent, eid, from, to];
      const rows = this.#sql.begun.all(...bounds, ...bounds, PAGE) as unknown as NameGone[];
      yield rows.map(checkedGone);
      if (rows.length < PAGE) return;
      eid = rows[rows.length - 1].eid;
    }
  }

  /** At most `max` of the names that a directory has lost, and that begin with `prefix`. */
  lostNames(parent: number, prefix: string, max: number): (Named & Gone)[] {
    return (this.#sql.lostNames.all(parent, prefix, `${prefix}\u{10ffff}`, max) as unknown as NameGone[]).map(
      checkedGone,
    );
  }

  /** At most `max` of the files that a directory has or had. */
  everIn(parent: number, max: number): number[] {
    return this.#sql.everIn.all(parent, parent, max).map(({ ino }) => ino as number);
  }

  /** The records that changed a file: the latest one, and up to `max` before it. */
  recordsOf(ino: number, max: number): number[] {
    return this.#sql.recordsOf.all(ino, ino, max).map(({ since }) => since as number);
  }

  /** The last record after which a removed file had a name, if that is still kept. */
  lastNamed(ino: number): number | undefined {
    return (this.#sql.lastNamed.get(ino) as { seq: number | null }).seq ?? undefined;
  }

  /** The last name that a file lost up to record `seq`, with the records that added and removed it. */
  lastLost(ino: number, seq: number): (Named & Gone) | undefined {
    const row = this.#sql.lastLost.get(ino, seq) as NameGone | undefined;
    return row && checkedGone(row);
  }

  /** The names of a file after record `seq`, each with the record that added it. */
  namesOf(ino: number, seq: number): (Named & { readonly since: number })[] {
    const rows = this.#sql.namesOf.all(ino, seq, ino, seq, seq) as unknown as (NameRow & { since: number })[];
    return rows.map((row) => ({ ...checked(row), since: row.since }));
  }
}

type NameRow = Named & { readonly sum: number };
interface Gone {
  readonly since: number;
  readonly until: number;
}
type NameGone = NameRow & Gone;
type FileGone = Gone & { readonly ino: number };

function checked({ eid, parent, name, ino, sum }: NameRow): Named {
  checkEdge({ eid, parent, name, ino, sum });
  return { eid, parent, name, ino };
}

function checkedGone(row: NameGone): Named & Gone {
  return { ...checked(row), since: row.since, until: row.until };
}

const EDGE = "eid, parent, name, ino, sum";
const BEGUN = "parent = ? AND eid > ? AND since > ? AND since <= ?";

const SQL = {
  everIn:
    "SELECT ino FROM edge WHERE parent = ? UNION ALL SELECT ino FROM edge_past WHERE parent = ? LIMIT +?",
  recordsOf: "SELECT since FROM node WHERE ino = ? UNION ALL " +
    "SELECT * FROM (SELECT since FROM node_past WHERE ino = ? ORDER BY since DESC LIMIT +?)",
  files: "SELECT ino, since, until FROM node_past WHERE (until, ino) > (?, ?) AND until <= ? " +
    "ORDER BY until, ino, rowid LIMIT +?",
  gone: `SELECT since, until, ${EDGE} FROM edge_past WHERE (until, eid) > (?, ?) AND until <= ? ` +
    "ORDER BY until, eid LIMIT +?",
  come: `SELECT ${EDGE} FROM edge WHERE parent = ? AND since > ? AND since <= ? UNION ALL ` +
    `SELECT ${EDGE} FROM edge_past WHERE parent = ? AND since > ? AND since <= ? AND until > ?`,
  begun: `SELECT since, NULL AS until, ${EDGE} FROM edge WHERE ${BEGUN} UNION ALL ` +
    `SELECT since, until, ${EDGE} FROM edge_past WHERE ${BEGUN} ORDER BY eid LIMIT +?`,
  lostNames:
    `SELECT since, until, ${EDGE} FROM edge_past WHERE parent = ? AND name > ? AND name < ? LIMIT +?`,
  lastNamed: "SELECT max(until) - 1 AS seq FROM edge_past WHERE ino = ?",
  lastLost: `SELECT since, until, ${EDGE} FROM edge_past WHERE ino = ? AND +until <= ? AND since < until ` +
    "ORDER BY +until DESC LIMIT 1",
  namesOf: `SELECT ${EDGE}, since FROM edge WHERE ino = ? AND since <= ? UNION ALL ` +
    `SELECT ${EDGE}, since FROM edge_past WHERE ino = ? AND since <= ? AND until > ? ORDER BY eid`,
} as const;
