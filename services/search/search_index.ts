import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { folded, forTokenizer, nameWords, type Term } from "./terms.ts";
import { asTyped, bothReadings } from "./typesetting.ts";
import type { FileText } from "./file_text.ts";

/** How far a name is indexed. */
export const State = {
  /** A file whose text is indexed, or that has none. Also a folder whose names are not indexed. */
  DONE: 0,
  /** A folder whose names are indexed. */
  ENTERED: 1,
  /** A document that waits for its translator. */
  WAITING: 2,
  /** A file that could not be read, or that is to be read again. */
  UNREAD: 3,
  /** A document that its translator refused. */
  REFUSED: 4,
  /** A file whose contents are not on this node. */
  ABSENT: 5,
  /** A file of whose text only the beginning is indexed. */
  CUT: 6,
} as const;

export interface Row {
  /** Each version of a file gets a new one. */
  readonly id: number;
  readonly path: string;
  readonly stamp: string;
  readonly state: number;
}

/** Where a list of candidates goes on: in which table, and below which id. */
export interface Cursor {
  readonly table: "names" | "words";
  readonly below: number;
  /** The best few of this group were not enough. */
  readonly isWhole?: boolean;
}

export interface Candidates {
  /** The best first. */
  readonly rows: Row[];
  readonly next?: Cursor;
}

/** An index of another format is deleted and built again. */
const FORMAT = 3;
/** Format 1 has words as they were typeset. Emptying it in place spares the first search the Worker's restart. */
const DROP_TABLES = "DROP TABLE files; DROP TABLE texts; DROP TABLE names; DROP TABLE words";
/**
 * Format 2 lacks some words. A changed time in each file's stamp has the file indexed again. The texts stay until then,
 * because `textLike` needs them for files whose contents are no longer on this node.
 */
const MIGRATE_FORMAT_2 =
  `UPDATE files SET stamp = stamp || '?' WHERE stamp LIKE '% %'; PRAGMA user_version = ${FORMAT}`;
const PRAGMAS = [
  "locking_mode = EXCLUSIVE",
  "journal_mode = WAL",
  "synchronous = NORMAL",
  "journal_size_limit = 4000000",
  "cache_size = -16000",
];
const SCHEMA = `
  CREATE TABLE files (
    id INTEGER PRIMARY KEY AUTOINCREMENT, dir TEXT NOT NULL, name TEXT NOT NULL, stamp TEXT NOT NULL,
    state INTEGER NOT NULL, UNIQUE (dir, name));
  CREATE INDEX unfinished ON files (state) WHERE state >= ${State.WAITING};
  CREATE TABLE texts (id INTEGER PRIMARY KEY, deflated BLOB NOT NULL);
  CREATE VIRTUAL TABLE names USING fts5 (name, content = '', contentless_delete = 1, tokenize = 'trigram');
  CREATE VIRTUAL TABLE words USING fts5 (name, text, content = '', contentless_delete = 1,
    tokenize = "unicode61 remove_diacritics 2 categories 'L* N* M* Co'");
  INSERT INTO words (words, rank) VALUES ('hashsize', 16000000), ('automerge', 8);
  PRAGMA user_version = ${FORMAT}`;
/** SQLite uses the index `unfinished` only for a query that repeats its condition. */
const UNFINISHED = `state >= ${State.WAITING}`;
/** Ranking takes time for each match, so matches are ranked in groups of this many, the newest first. */
const RANKED_MAX = 2000;
/** Most searches need no more of a group than this. */
const FEW = 64;
const COLUMNS = "id, dir, files.name, stamp, state";

/** Thrown for a file that is not an index of this format. */
export class ForeignIndex extends Error {}

/** The database. All of it can be made again from the files. Changes collect in one transaction until `commit`. */
export class SearchIndex {
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(path: string) {
    this.#db = openSqlite(path);
    // Deno's `exec` throws errors without SQLite's code, by which damage is known.
    for (const pragma of PRAGMAS) this.#db.prepare(`PRAGMA ${pragma}`).get();
    const format = this.#sql("PRAGMA user_version").get()!.user_version;
    if (format === 0) this.#db.exec(`BEGIN; ${SCHEMA}; COMMIT`);
    else if (format === 1) this.#db.exec(`BEGIN; ${DROP_TABLES}; ${SCHEMA}; COMMIT`);
    else if (format === 2) this.#db.exec(`BEGIN; ${MIGRATE_FORMAT_2}; COMMIT`);
    else if (format !== FORMAT) throw new ForeignIndex(`The index has format ${format}, not ${FORMAT}`);
  }

  get(path: string): Row | undefined {
    return this.#rows(`SELECT ${COLUMNS} FROM files WHERE dir = ? AND name = ?`, ...split(path))[0];
  }

  children(dir: string): Row[] {
    return this.#rows(`SELECT ${COLUMNS} FROM files WHERE dir = ?`, stored(dir));
  }

  unread(): Row[] {
    return this.#rows(`SELECT ${COLUMNS} FROM files WHERE ${UNFINISHED} AND state = ${State.UNREAD}`);
  }

  /** The files below these folders that are in the state `ABSENT` or `CUT`. */
  inState(state: number, folders: readonly string[], limit = -1): { count: number; rows: Row[] } {
    const from = `FROM files INDEXED BY unfinished WHERE ${UNFINISHED} AND state = ${state}
      AND (${folders.map(() => BELOW).join(" OR ") || "FALSE"})`;
    const values = folders.flatMap(below);
    return {
      count: Number(this.#sql(`SELECT count(*) AS n ${from}`).get(...values)!.n),
      rows: this.#rows(`SELECT ${COLUMNS} ${from} LIMIT ${limit}`, ...values),
    };
  }

  /** The text of the same version of a file, which was indexed under another name or time. */
  textLike(stamp: string): FileText | undefined {
    this.#begin();
    // Only a node that lacks contents pays for this index.
    this.#sql("CREATE INDEX IF NOT EXISTS stamps ON files (stamp)").run();
    const version = stamp.slice(0, stamp.lastIndexOf(" "));
    const row = this.#sql(
      `SELECT id, state FROM files WHERE stamp > ? AND stamp < ? AND state IN (${State.DONE}, ${State.CUT})`,
    )
      .get(`${version} `, `${version}!`);
    return row && { text: this.text(Number(row.id)), isCut: row.state === State.CUT };
  }

  nextWaiting(): Row | undefined {
    return this.#rows(
      `SELECT ${COLUMNS} FROM files WHERE ${UNFINISHED} AND state = ${State.WAITING} LIMIT 1`,
    )[0];
  }

  /** Adds a name that has no row. */
  add(path: string, stamp: string, state: number, text = ""): void {
    this.#begin();
    const id = this.#sql("INSERT INTO files (dir, name, stamp, state) VALUES (?, ?, ?, ?)")
      .run(...split(path), stamp, state).lastInsertRowid;
    const name = asTyped(path.slice(path.lastIndexOf("/") + 1).toWellFormed());
    const normal = asTyped(text);
    this.#sql("INSERT INTO names (rowid, name) VALUES (?, ?)").run(id, folded(name));
    this.#sql("INSERT INTO words (rowid, name, text) VALUES (?, ?, ?)").run(
      id,
      nameWords(bothReadings(name)),
      forTokenizer(bothReadings(normal)),
    );
    if (text) this.#sql("INSERT INTO texts VALUES (?, ?)").run(id, deflateRawSync(normal, { level: 1 }));
  }

  /** An index that 0.2.0 has stored does not mark long texts. A row without a text is that of other data, and stays as it is. */
  markCut({ id }: Row): void {
    this.#begin();
    this.#sql(`UPDATE files SET state = ${State.CUT} WHERE id = (SELECT id FROM texts WHERE id = ?)`).run(id);
  }

  /** Keeps the row's text, which is out of date. */
  markUnread({ id }: Row): void {
    this.#begin();
    this.#sql(`UPDATE files SET state = ${State.UNREAD} WHERE id = ?`).run(id);
  }

  /** Removes one row, and leaves those below it. */
  remove({ id }: Row): void {
    this.#begin();
    for (const table of ["files", "texts", "names", "words"]) {
      this.#sql(`DELETE FROM ${table} WHERE rowid = ?`).run(id);
    }
  }

  /** Some of the rows at any depth below a folder. */
  someBelow(dir: string): Row[] {
    return this.#rows(`SELECT ${COLUMNS} FROM files WHERE ${BELOW} LIMIT 200`, ...below(dir));
  }

  /** A translator may have failed for a passing reason. */
  retryRefused(): void {
    this.#begin();
    this.#sql(`UPDATE files SET state = ${State.WAITING} WHERE ${UNFINISHED} AND state = ${State.REFUSED}`)
      .run();
  }

  commit(): void {
    if (this.#db.isTransaction) this.#sql("COMMIT").run();
  }

  /** The files below one of the folders that have all terms: first as parts of their name, then as words. Some come twice. */
  candidates(terms: readonly Term[], folders: readonly string[], cursor?: Cursor): Candidates {
    // The trigram tokenizer finds nothing shorter.
    const hasLongTerms = terms.every(({ text }) => [...text].length >= 3);
    const { table, below: id, isWhole } = cursor ?? { table: hasLongTerms ? "names" : "words", below: FIRST };
    // Unquoted, `plan.md` is a syntax error and `NOT` an operator. A term has no quote in it.
    const match = terms.map(({ text, isPrefix }) =>
      table === "names" ? `"${folded(text)}"` : `"${forTokenizer(text)}"${isPrefix ? " *" : ""}`
    ).join(" AND ");
    const score = table === "names" ? "length(files.name)" : "bm25(words, 10, 1)";
    const isAll = folders.includes("/");
    const rows = this.#rows(
      `SELECT id, dir, name, stamp, state FROM (
        SELECT ${COLUMNS}, ${score} AS score FROM ${table} CROSS JOIN files ON id = ${table}.rowid
        WHERE ${table} MATCH ? AND ${table}.rowid < CAST(? AS INTEGER)
          AND (${isAll ? "TRUE" : folders.map(() => BELOW).join(" OR ") || "FALSE"})
        ORDER BY ${table}.rowid DESC LIMIT ${RANKED_MAX}
      ) ORDER BY score, dir, name LIMIT ${isWhole ? RANKED_MAX : FEW}`,
      match,
      id,
      ...isAll ? [] : folders.flatMap(below),
    );
    if (!isWhole && rows.length === FEW) return { rows, next: { table, below: id, isWhole: true } };
    if (rows.length === RANKED_MAX) {
      return {
        rows,
        next: { table, below: Math.min(...rows.map(({ id }) => id)), isWhole },
      };
    }
    return { rows, next: table === "names" ? { table: "words", below: FIRST } : undefined };
  }

  /** Empty for a row that is gone. */
  text(id: number): string {
    const deflated = this.#sql("SELECT deflated FROM texts WHERE id = ?").get(id)?.deflated;
    return deflated ? inflateRawSync(deflated as Uint8Array).toString() : "";
  }

  counts(): { names: number; waiting: number; unread: number } {
    const count = (where: string) => Number(this.#sql(`SELECT count(*) AS n FROM files ${where}`).get()!.n);
    const waiting = count(`WHERE ${UNFINISHED} AND state = ${State.WAITING}`);
    return {
      names: count(""),
      waiting,
      unread: count(`WHERE ${UNFINISHED} AND state <> ${State.CUT}`) - waiting,
    };
  }

  #begin(): void {
    if (!this.#db.isTransaction) this.#db.exec("BEGIN");
  }

  #rows(sql: string, ...values: (string | number)[]): Row[] {
    const found = this.#sql(sql).all(...values) as unknown as (Row & { dir: string; name: string })[];
    return found.map(({ id, dir, name, stamp, state }) => ({
      id,
      path: original(dir === "/" ? `/${name}` : `${dir}/${name}`),
      stamp,
      state,
    }));
  }

  #sql(text: string): StatementSync {
    return this.#statements.getOrInsertComputed(text, () => this.#db.prepare(text));
  }
}

const FIRST = Number.MAX_SAFE_INTEGER;
/** "0" is the character after "/". */
const BELOW = "(dir = ? OR dir >= ? AND dir < ?)";

function below(folder: string): string[] {
  const dir = stored(folder);
  return dir === "/" ? [dir, "/", "0"] : [dir, `${dir}/`, `${dir}0`];
}

function split(path: string): [dir: string, name: string] {
  const text = stored(path);
  const at = text.lastIndexOf("/");
  return [text.slice(0, at) || "/", text.slice(at + 1)];
}

/** A name's bytes that are not UTF-8 are lone surrogates, which SQLite would replace. */
function stored(path: string): string {
  return path.replace(/[\p{Cs}\uffff]/gu, (unit) => `\uffff${unit.charCodeAt(0).toString(16)}`);
}

function original(text: string): string {
  return text.replace(/\uffff(....)/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
}
