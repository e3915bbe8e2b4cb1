import type { Principal, Timestamp } from "../../9p/mod.ts";
import type { AppendChunks, CreateFile, Logged, SetAttributes, Span, Write } from "../operation/mod.ts";
import type { IndexWriter } from "../store/mod.ts";
import { spansOf } from "../ingest/mod.ts";

/** The writes to a file since its last version. */
export interface FileWrites {
  /** The number of the first such operation. */
  readonly first: number;
  readonly spans: Span[];
  version: number;
  by: Principal;
  /** The time of the last write. Undefined if the file's times were set after it. */
  time: Timestamp | undefined;
  /** Why settling failed last. Retries report only a new reason. */
  failure?: string;
}

/**
 * Tracks the unsettled files: those with writes that are only in the log. The index stores the number of each
 * file's first such write. The log is kept from there on, and replayed from there at the next start.
 */
export class UnsettledWrites {
  readonly #files = new Map<number, FileWrites>();
  /** The files for which settling failed. */
  readonly #left = new Set<number>();
  /** The files that became settled or unsettled since the last transaction, and whether the index may have a row for each. */
  readonly #changed = new Map<number, boolean>();

  get files(): ReadonlyMap<number, FileWrites> {
    return this.#files;
  }

  get inos(): number[] {
    return [...this.#files.keys()];
  }

  /** The first operation that is still needed, or Infinity. */
  get first(): number {
    let first = Infinity;
    for (const file of this.#files.values()) first = Math.min(first, file.first);
    return first;
  }

  /** The oldest segment with bytes that are still needed, or Infinity. */
  get firstSegment(): number {
    let first = Infinity;
    for (const { spans } of this.#files.values()) first = Math.min(first, spans[0].segment);
    return first;
  }

  note(
    operation: Write | SetAttributes | CreateFile | AppendChunks,
    { number, segment, position }: Logged,
    lost?: string,
  ): void {
    const { ino } = operation;
    let file = this.#files.get(ino);
    if (operation.kind === "attributes" && operation.size === undefined) {
      if (file !== undefined) file.time = undefined;
      return;
    }
    if (file === undefined) {
      file = { first: number, spans: [], version: number, by: operation.by, time: undefined };
      this.#files.set(ino, file);
      if (!this.#changed.has(ino)) this.#changed.set(ino, false);
    }
    this.#left.delete(ino);
    file.version = number;
    file.by = operation.by;
    if (operation.kind === "write") {
      const { offset, bytes } = operation;
      file.spans.push({ number, start: offset, end: offset + bytes.byteLength, segment, position, lost });
      file.time = operation.time;
    } else if (operation.kind === "file") {
      file.spans.push({ number, start: 0, end: operation.bytes.byteLength, segment, position, lost });
    } else if (operation.kind === "chunks") {
      for (const span of spansOf(operation, { number, segment, position })) file.spans.push(span);
      file.time = operation.time;
    } else {
      file.spans.push({ number, start: undefined, end: operation.size!, segment, position });
      file.time = undefined;
    }
  }

  /** Call for a file that the index lists as unsettled, before its writes are noted again. */
  resume(ino: number): void {
    this.#changed.set(ino, true);
  }

  take(ino: number): FileWrites | undefined {
    const file = this.#files.get(ino);
    if (file === undefined) return undefined;
    this.#files.delete(ino);
    this.#left.delete(ino);
    if (!this.#changed.has(ino)) this.#changed.set(ino, true);
    return file;
  }

  /** Puts back the writes from `take`, because they could not be settled. */
  leave(ino: number, file: FileWrites): void {
    this.#files.set(ino, file);
    this.#left.add(ino);
  }

  /** Whether any file was written since the last attempt to settle it. */
  get isAnyNew(): boolean {
    return this.#files.size > this.#left.size;
  }

  /** Stores the changes to the set of unsettled files in the open transaction. */
  write(index: IndexWriter): void {
    for (const [ino, hasRow] of this.#changed) {
      const first = this.#files.get(ino)?.first;
      if (hasRow || first !== undefined) index.setUnsettled(ino, first);
    }
    this.#changed.clear();
  }
}
