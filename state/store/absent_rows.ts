import type { DatabaseSync, StatementSync } from "node:sqlite";
import { statementsOf } from "./statements.ts";
import { unpackNode } from "./node_row.ts";

/**
 * A chunk that a content needs and that is not stored here. With depth 0 it is `size` bytes of data,
 * otherwise a list that covers `size` bytes.
 */
export interface AbsentRow {
  readonly id: Uint8Array;
  readonly depth: number;
  readonly size: number;
}

export interface FoundRow extends AbsentRow {
  /** The chunk was to be fetched on demand only. */
  readonly isLater: boolean;
}

/** A value of the column `later`: the chunk was purged, and no peer is asked for it. */
export const PURGED = 2;
/** A key of `meta`, set while a first copy has its names and still lacks contents of current files: the size of all files. */
export const ARRIVING_BYTES = "arrivingBytes";
/** Rows read per query. */
const PAGE_ROWS = 4096;
const PAGE_FILES = 256;
const FEW = 32;
const NOTHING = new Uint8Array(0);

/** The table of absent chunks. */
export class AbsentRows {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  /** Saves a query for every new chunk: most volumes have no absent chunks. */
  #isEmpty: boolean;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
    this.#isEmpty = this.#sql.any.get() === undefined;
  }

  /** A chunk that is wanted at once for any file stays wanted at once. */
  add({ id, depth, size }: AbsentRow, isLater: boolean): void {
    this.#isEmpty = false;
    this.#sql.add.run(id, depth, size, isLater ? 1 : 0);
  }

  /** Marks the top chunk of a removed file as purged. */
  addPurged({ id, depth, size }: AbsentRow): void {
    this.#isEmpty = false;
    this.#sql.add.run(id, depth, size, PURGED);
  }

  /** Call when a file has this content again. If it was purged, it can be fetched again. */
  unpurge(topOf: () => Uint8Array | undefined): void {
    const id = this.#isEmpty ? undefined : topOf();
    if (id !== undefined) this.#sql.unpurge.run(id);
  }

  /** Deletes and returns the row of a chunk that has arrived. */
  take(id: Uint8Array): FoundRow | undefined {
    if (this.#isEmpty) return undefined;
    const row = this.#sql.take.get(id) as { depth: number; size: number; later: number } | undefined;
    return row && { id, depth: row.depth, size: row.size, isLater: row.later !== 0 };
  }

  /**
   * The chunks to request from peers. `withLater` includes those that are fetched on demand. The table may
   * change during the iteration.
   */
  all(withLater: boolean): Generator<AbsentRow> {
    return this.#pages(withLater ? this.#sql.unpurged : this.#sql.wanted);
  }

  *#pages(sql: StatementSync): Generator<AbsentRow> {
    for (let after: Uint8Array = NOTHING;;) {
      const rows = sql.all(after, PAGE_ROWS) as unknown as AbsentRow[];
      yield* rows;
      if (rows.length < PAGE_ROWS) return;
      after = rows[rows.length - 1].id;
    }
  }

  /**
   * The files' contents in the order of their creation, if many chunks are wanted. `all` goes by id, and in that order a
   * vault would read a whole pack for each chunk.
   */
  *contentsIfMany(withLater: boolean): Generator<Uint8Array> {
    if (this.all(withLater).drop(FEW).next().done) return;
    for (const page of [this.#sql.nodes, this.#sql.pastNodes]) {
      for (let after = 0;;) {
        const rows = page.all(after, PAGE_ROWS) as { at: number; ino: number; data: Uint8Array }[];
        yield* rows.flatMap(({ ino, data }) => unpackNode(ino, data).content ?? []);
        if (rows.length < PAGE_ROWS) break;
        after = rows[rows.length - 1].at;
      }
    }
  }

  /** The current files that have contents, from an inode number on. The table may change during the iteration. */
  *filesAfter(after: number): Generator<{ ino: number; size: number; content: Uint8Array }> {
    for (;;) {
      const rows = this.#sql.nodes.all(after, PAGE_FILES) as { ino: number; data: Uint8Array }[];
      for (const { ino, data } of rows) {
        const { nlink, size, content } = unpackNode(ino, data);
        if (nlink > 0 && content !== null) yield { ino, size, content };
      }
      if (rows.length < PAGE_FILES) return;
      after = rows[rows.length - 1].ino;
    }
  }

  /** Whether a chunk is absent, and not left until it is read. */
  isWanted(id: Uint8Array): boolean {
    return this.#sql.isWanted.get(id) !== undefined;
  }

  /** Deletes the rows of chunks that are no longer live. */
  keepOnly(isLive: (id: Uint8Array) => boolean): void {
    for (const { id } of this.#pages(this.#sql.page)) if (!isLive(id)) this.#sql.take.get(id);
  }
}

const SQL = {
  nodes: "SELECT ino AS at, ino, data FROM node WHERE ino > ? ORDER BY ino LIMIT +?",
  pastNodes: "SELECT rowid AS at, ino, data FROM node_past WHERE rowid > ? ORDER BY rowid LIMIT +?",
  isWanted: "SELECT 1 FROM absent WHERE id = ? AND later = 0",
  any: "SELECT 1 FROM absent LIMIT 1",
  add: "INSERT INTO absent(id, depth, size, later) VALUES(?, ?, ?, ?) " +
    "ON CONFLICT(id) DO UPDATE SET later = min(later, excluded.later), " +
    // A list that nothing referred to is evicted like data.
    "size = iif(excluded.depth > depth, excluded.size, size), depth = max(depth, excluded.depth)",
  take: "DELETE FROM absent WHERE id = ? RETURNING depth, size, later",
  page: "SELECT id, depth, size FROM absent WHERE id > ? ORDER BY id LIMIT +?",
  unpurged: `SELECT id, depth, size FROM absent WHERE later <> ${PURGED} AND id > ? ORDER BY id LIMIT +?`,
  unpurge: `UPDATE absent SET later = 1 WHERE id = ? AND later = ${PURGED}`,
  wanted: "SELECT id, depth, size FROM absent WHERE later = 0 AND id > ? ORDER BY id LIMIT +?",
} as const;
