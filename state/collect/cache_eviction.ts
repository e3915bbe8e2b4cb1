import type { DatabaseSync } from "node:sqlite";
import { type ChunkReader, decodeDescriptor, type Descriptor, type PlacedChunk } from "../chunks/mod.ts";
import {
  type ChunkRowsWriter,
  type IndexWriter,
  isDirectory,
  type NodeRow,
  SqliteTreeIndex,
  unpackNode,
} from "../store/mod.ts";
import { MERGE_BYTES_MAX } from "../tree/mod.ts";
import { ChunkList, type ListedChunk } from "./chunk_list.ts";
import { LiveIds } from "./live_ids.ts";
import { mergedContents } from "./merged_contents.ts";
import { inoAt } from "../store/ino_at.ts";

/** Bounds one transaction, during which clients wait. */
const CHUNKS_AT_ONCE = 20_000;

export interface CacheEvictionOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly chunks: ChunkRowsWriter;
  readonly reader: ChunkReader;
  /** Least recently used first. */
  readonly packs: readonly number[];
  readonly pins: readonly string[];
  /** For a whole copy instead of a vault: only current files count, and those unchanged since this record may leave. */
  readonly upTo: number | undefined;
}

/**
 * One round of eviction from a bounded replica. Lists stay, so that each absent chunk has a row. Contents that merge
 * stay, so that all replicas show the same tree. Those two and the pins are outside the bound.
 */
export class CacheEviction {
  /** The bytes that count towards the bound. */
  readonly bytes: number = 0;
  readonly #options: CacheEvictionOptions;
  readonly #staying = new LiveIds();
  readonly #candidates: Generator<ListedChunk>;
  #seq: number;

  constructor(options: CacheEvictionOptions) {
    this.#options = options;
    const { db, index, chunks, packs, pins, upTo } = options;
    this.#seq = index.seq;
    const current = new LiveIds();
    const confirmed = new LiveIds();
    for (const { content, since, isCurrent } of this.#versionsSince(0)) {
      this.#keepLists(content);
      if (upTo === undefined || !isCurrent) continue;
      for (const id of this.#idsOf(content)) {
        current.add(id);
        if (since <= upTo) confirmed.add(id);
      }
    }
    for (const { descriptor } of mergedContents(db)) this.#keepIfSmall(decodeDescriptor(descriptor));
    for (const pin of pins) this.#keepPinned(pin);
    const counts = ({ id }: PlacedChunk) => !this.#staying.has(id) && (upTo === undefined || current.has(id));
    const worthwhile: number[] = [];
    for (const pack of packs) {
      const bytes = chunks.inPack(pack).filter(counts).reduce((sum, { length }) => sum + length, 0);
      this.bytes += bytes;
      if (bytes > 0) worthwhile.push(pack);
    }
    this.#candidates = function* () {
      for (const pack of worthwhile) {
        const leaving = new ChunkList();
        for (const chunk of chunks.inPack(pack)) {
          if (counts(chunk) && (upTo === undefined || confirmed.has(chunk.id))) leaving.add(chunk);
        }
        yield* leaving.byOffset();
      }
    }();
  }

  /** The ids of the next chunks by last use, for about this many bytes. Empty at the end. */
  offer(wanted: number): { ids: Uint8Array[]; bytes: number } {
    let bytes = 0;
    const ids: Uint8Array[] = [];
    while (bytes < wanted && ids.length < CHUNKS_AT_ONCE) {
      const { done, value } = this.#candidates.next();
      if (done) break;
      ids.push(value.id);
      bytes += value.length;
    }
    return { ids, bytes };
  }

  /** Makes chunks absent in the open transaction, unless they have become needed. Returns their bytes. */
  evict(ids: readonly Uint8Array[], spared: Iterable<Uint8Array>): number {
    const { db, index, chunks } = this.#options;
    for (const { content } of this.#versionsSince(this.#seq)) this.#keepIfSmall(content);
    for (const { size, descriptor } of new SqliteTreeIndex(db).kept(false)) {
      if (size > 0) this.#keepIfSmall(decodeDescriptor(descriptor));
    }
    // Writes that wait in the log, as on a full disk, will be cut together with the bytes around them.
    for (const ino of index.unsettled().keys()) this.#keepFile(index.node(ino));
    for (const id of spared) this.#staying.add(id);
    this.#seq = index.seq;
    let bytes = 0;
    for (const id of ids) {
      const size = this.#staying.has(id) ? undefined : chunks.find(id)?.length;
      if (size === undefined) continue;
      chunks.remove(id);
      chunks.absent.add({ id, depth: 0, size }, true);
      bytes += size;
    }
    return bytes;
  }

  *#versionsSince(seq: number): Generator<{ content: Descriptor; since: number; isCurrent: boolean }> {
    for (const table of ["node", "node_past"]) {
      const rows = this.#options.db.prepare(`SELECT ino, since, data FROM ${table} WHERE since > ?`).iterate(
        seq,
      );
      for (const { ino, since, data } of rows as Iterable<{ ino: number; since: number; data: Uint8Array }>) {
        const { content, nlink } = unpackNode(ino, data);
        if (content !== null) {
          yield { content: decodeDescriptor(content), since, isCurrent: table === "node" && nlink > 0 };
        }
      }
    }
  }

  #keepPinned(path: string): void {
    const { index } = this.#options;
    const top = inoAt(index, path);
    for (const left = top === undefined ? [] : [top]; left.length > 0;) {
      const node = index.node(left.pop()!);
      if (node && isDirectory(node)) { for (const ino of index.inside(node.ino)) left.push(ino); }
      else this.#keepFile(node);
    }
  }

  #keepFile(node: NodeRow | undefined): void {
    if (node?.content) {
      for (const id of this.#idsOf(decodeDescriptor(node.content))) {
        this.#staying.add(id);
      }
    }
  }

  #keepIfSmall(content: Descriptor): void {
    if (content.size > MERGE_BYTES_MAX) return this.#keepLists(content);
    for (const id of this.#idsOf(content)) this.#staying.add(id);
  }

  /** One level less makes the lowest lists look like data, so they are not read. */
  #keepLists(content: Descriptor): void {
    if (content.depth > 0) {
      for (const id of this.#idsOf({ ...content, depth: content.depth - 1 })) this.#staying.add(id);
    }
  }

  *#idsOf(content: Descriptor): Generator<Uint8Array> {
    try {
      yield* this.#options.reader.ids(content);
    } catch {
      // The entries of a damaged or collected list are unknown. They too leave only if they are elsewhere.
    }
  }
}
