import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { killPoint } from "../../lib/supervisor/mod.ts";
import { ignoreErrnoSync } from "../../os/mod.ts";
import { type ChunkReader, decodeDescriptor, type Descriptor } from "../chunks/mod.ts";
import { type IndexWriter, statementsOf, transaction, unpackNode } from "../store/mod.ts";

/** The files below a directory that have changed or moved since a record. */
const CHANGED_FILES = `
  WITH RECURSIVE inside(ino, since) AS (
    SELECT ?, 0
    UNION ALL SELECT edge.ino, max(edge.since, inside.since) FROM inside JOIN edge ON edge.parent = inside.ino
  )
  SELECT node.ino, data FROM inside JOIN node USING (ino) WHERE max(inside.since, node.since) > ?`;

/** `unread` has the files whose lists have not been entered in `place` yet. */
const TABLES = `
  CREATE TABLE place(key INTEGER, ino INTEGER, offset INTEGER, size INTEGER, PRIMARY KEY (key, ino)) WITHOUT ROWID;
  CREATE TABLE unread(ino INTEGER PRIMARY KEY)`;

const SQL = {
  addPlace: "INSERT OR REPLACE INTO place VALUES(?, ?, ?, ?)",
  nextPlace: "SELECT ino, offset, size FROM place WHERE key = ? AND ino > ? ORDER BY ino LIMIT 1",
  addUnread: "INSERT OR IGNORE INTO unread VALUES(?)",
  takeUnread: "DELETE FROM unread WHERE ino = (SELECT min(ino) FROM unread) RETURNING ino",
};

export interface FileRange {
  readonly ino: number;
  readonly offset: number;
  readonly size: number;
}

export interface ChunkLocatorOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly reader: ChunkReader;
}

/**
 * Finds the files that contain a chunk, since peers and vaults ask for chunks by id alone. Its table is a temporary database, so it
 * takes little memory, and is filled only as far as a search needs. Its answers may be outdated: the caller checks the bytes.
 */
export class ChunkLocator implements Disposable {
  readonly #options: ChunkLocatorOptions;
  readonly #table = openSqlite("");
  readonly #sql: Record<keyof typeof SQL, StatementSync>;
  /** The record up to which files have been entered. */
  #seq = -1;

  /** It covers the files below the directories `tops`. */
  constructor(options: ChunkLocatorOptions, readonly tops: readonly number[]) {
    this.#options = options;
    this.#table.exec(TABLES);
    this.#sql = statementsOf(this.#table, SQL);
  }

  /** The places of a whole content, by the id in its descriptor. This reads no lists. */
  *ofContent(id: Uint8Array): Generator<FileRange> {
    yield* this.#known(id);
    if (this.#enterChangedFiles()) yield* this.#known(id);
  }

  /** The places of any chunk. */
  *ofChunk(id: Uint8Array): Generator<FileRange> {
    yield* this.ofContent(id);
    for (let row; (row = this.#sql.takeUnread.get()) !== undefined;) {
      const ino = row.ino as number;
      this.#enterChunks(ino);
      const [place] = this.#known(id, ino - 1);
      if (place?.ino === ino) yield place;
    }
  }

  /** A list that was absent has arrived, so more chunks of its files can be located. */
  noteList(id: Uint8Array): void {
    for (const { ino } of this.#known(id)) this.#sql.addUnread.run(ino);
  }

  [Symbol.dispose](): void {
    this.#table.close();
  }

  *#known(id: Uint8Array, afterIno = 0): Generator<FileRange> {
    for (let after = afterIno;;) {
      const place = this.#sql.nextPlace.get(keyOf(id), after) as FileRange | undefined;
      if (place === undefined) return;
      yield place;
      after = place.ino;
    }
  }

  /** Returns false if the volume has not changed. */
  #enterChangedFiles(): boolean {
    const { db, index: { seq } } = this.#options;
    if (seq === this.#seq) return false;
    const changed = db.prepare(CHANGED_FILES);
    transaction(this.#table, () => {
      for (const top of this.tops) {
        for (
          const { ino, data } of changed.iterate(top, this.#seq) as Iterable<
            { ino: number; data: Uint8Array }
          >
        ) {
          killPoint();
          const { content } = unpackNode(ino, data);
          const descriptor = content && decodeDescriptor(content);
          if (!descriptor?.id) continue;
          this.#sql.addPlace.run(keyOf(descriptor.id), ino, 0, descriptor.size);
          if (descriptor.depth > 0) this.#sql.addUnread.run(ino);
        }
      }
    });
    this.#seq = seq;
    return true;
  }

  #enterChunks(ino: number): void {
    const { index, reader } = this.#options;
    const content = index.node(ino)?.content;
    if (!content) return;
    transaction(this.#table, () => {
      for (const { id, offset, size } of leavesOf(reader, decodeDescriptor(content))) {
        this.#sql.addPlace.run(keyOf(id), ino, offset, size);
      }
    });
  }
}

interface Leaf extends Descriptor {
  readonly id: Uint8Array;
  readonly offset: number;
}

/** The chunks of data in a range of a content, with their offsets. A list that cannot be read stands for its chunks. */
export function leavesOf(
  reader: ChunkReader,
  content: Descriptor,
  start = 0,
  end = content.size,
): Generator<Leaf> {
  // A few lists can make up a content of 2^53 bytes, so each is entered only once.
  const entered = new Set<string>();
  function* below({ id, depth, size }: Descriptor, offset: number): Generator<Leaf> {
    if (id === undefined || offset >= end || offset + size <= start) return;
    const isKnownList = depth > 0 && !reader.isAbsent(id);
    const list = isKnownList && ignoreErrnoSync(["EIO", "ENOENT"], () => reader.list(id, size).list);
    if (!list) return yield { id, depth, size, offset };
    if (entered.has(id.toHex())) return;
    if (offset >= start) entered.add(id.toHex());
    killPoint();
    for (let i = 0; i < list.count; i++) {
      const from = list.start(i);
      yield* below({ id: list.id(i), depth: depth - 1, size: list.ends[i] - from }, offset + from);
    }
  }
  return below(content, 0);
}

/** The first 8 bytes of an id, which keep the table small. */
function keyOf(id: Uint8Array): bigint {
  return new DataView(id.buffer, id.byteOffset).getBigInt64(0);
}
