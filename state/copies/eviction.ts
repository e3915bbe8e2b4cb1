import type { DatabaseSync } from "node:sqlite";
import { type ChunkReader, decodeDescriptor, type Descriptor } from "../chunks/mod.ts";
import { type ChunkRowsWriter, SqliteTreeIndex, unpackNode } from "../store/mod.ts";
import { MERGE_BYTES_MAX } from "../tree/mod.ts";
import type { Piece } from "../sync/mod.ts";

/** Bounds on one transaction, during which clients wait. */
const FILES_AT_ONCE = 2000;
const CHUNKS_AT_ONCE = 20_000;

/**
 * Evicts the contents of current files when a replica switches to on-demand. They become absent, and
 * collection frees their space.
 *
 * 1. Only files unchanged since transaction `seq` are evicted, since other replicas may lack later versions.
 * 2. Files small enough to merge stay, so that all replicas keep showing the same tree.
 * 3. Contents that only history refers to stay, since no other replica may have them.
 * 4. Lists stay, so that every version can still locate its evicted chunks.
 */
export class Eviction {
  readonly #db: DatabaseSync;
  readonly #chunks: ChunkRowsWriter;
  readonly #reader: ChunkReader;
  readonly #going: Iterator<Piece>;

  constructor(db: DatabaseSync, chunks: ChunkRowsWriter, reader: ChunkReader, seq: number) {
    this.#db = db;
    this.#chunks = chunks;
    this.#reader = reader;
    this.#going = this.#pieces(seq);
  }

  /** Evicts some chunks in the open transaction. Returns whether more are left. */
  step(): boolean {
    for (let count = 0; count < CHUNKS_AT_ONCE; count++) {
      const { done, value: piece } = this.#going.next();
      if (done) return false;
      if (this.#chunks.find(piece.id) === undefined) continue;
      this.#chunks.remove(piece.id);
      this.#chunks.absent.add(piece, true);
    }
    return true;
  }

  *#pieces(seq: number): Generator<Piece> {
    const needed = new Set<string>();
    const keep = (content: Descriptor) => {
      if (content.size > MERGE_BYTES_MAX) return;
      for (const id of this.#reader.ids(content)) needed.add(nameOf(id));
    };
    for (const content of this.#contents(Number.MAX_SAFE_INTEGER)) keep(content);
    for (const { size, descriptor } of new SqliteTreeIndex(this.#db).kept(false)) {
      const content = size > 0 && decodeDescriptor(descriptor);
      if (content && !this.#reader.isCollected(content)) keep(content);
    }
    for (const content of this.#contents(seq)) {
      for (const piece of this.#leaves(content, new Set())) if (!needed.has(nameOf(piece.id))) yield piece;
    }
  }

  /**
   * The contents of files that have a name. Reads in pages, so that no SQL statement stays open between
   * transactions.
   */
  *#contents(seq: number): Generator<Descriptor> {
    const page = this.#db.prepare(
      "SELECT ino, data FROM node WHERE ino > ? AND since <= ? ORDER BY ino LIMIT +?",
    );
    for (let after = 0;;) {
      const rows = page.all(after, seq, FILES_AT_ONCE) as { ino: number; data: Uint8Array }[];
      for (const { ino, data } of rows) {
        const { nlink, content } = unpackNode(ino, data);
        if (nlink > 0 && content !== null) yield decodeDescriptor(content);
      }
      if (rows.length < FILES_AT_ONCE) return;
      after = rows[rows.length - 1].ino;
    }
  }

  /** `entered` holds the visited lists, since a content may repeat a list any number of times. */
  *#leaves({ id, depth, size }: Descriptor, entered: Set<string>): Generator<Piece> {
    if (id === undefined) return;
    if (depth === 0) return yield { id: id.slice(), depth, size };
    if (entered.has(nameOf(id))) return;
    entered.add(nameOf(id));
    let parts: Descriptor[];
    try {
      parts = this.#reader.list(id, size).list.parts(depth);
    } catch {
      // The list is absent or damaged, so its children are unknown.
      return;
    }
    for (const part of parts) yield* this.#leaves(part, entered);
  }
}

function nameOf(id: Uint8Array): string {
  return String.fromCharCode(...id);
}
