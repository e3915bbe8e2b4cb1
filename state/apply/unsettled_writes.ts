import type { Principal, Timestamp } from "../../9p/mod.ts";
import type { Logged, SetAttributes, Span, Write } from "../operation/mod.ts";
import type { IndexWriter } from "../store/mod.ts";

/** The writes to a file since its last version. */
export interface FileWrites {
  /** The number of the first such operation. */
  readonly first: number;
  readonly spans: Span[];
  version: number;
  by: Principal;
  /** The time of the last write. Undefined if the file's times were set after it. */
  time: Timestamp | undefined;
}

/**
 * Tracks the unsettled files: those with writes that are only in the log. The index stores the number of each
 * file's first such write. The log is kept from there on, and replayed from there at the next start.
 */
export class UnsettledWrites {
  readonly #files = new Map<number, FileWrites>();
  /** The files for which settling failed. */
  readonly #left = new Set<number>();
  /** The files that became settled or unsettled since the last transaction. */
  readonly #changed = new Set<number>();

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

  note(operation: Write | SetAttributes, { number, segment, position }: Logged, lost?: string): void {
    const { ino } = operation;
    let file = this.#files.get(ino);
    if (operation.kind === "attributes" && operation.size === undefined) {
      if (file !== undefined) file.time = undefined;
      return;
    }
    if (file === undefined) {
      file = { first: number, spans: [], version: number, by: operation.by, time: undefined };
      this.#files.set(ino, file);
      this.#changed.add(ino);
    }
    this.#left.delete(ino);
    file.version = number;
    file.by = operation.by;
    if (operation.kind === "write") {
      const { offset, bytes } = operation;
      file.spans.push({ number, start: offset, end: offset + bytes.byteLength, segment, position, lost });
      file.time = operation.time;
    } else {
      file.spans.push({ number, start: undefined, end: operation.size!, segment, position });
      file.time = undefined;
    }
  }

  take(ino: number): FileWrites | undefined {
    const file = this.#files.get(ino);
    if (file === undefined) return undefined;
    this.#files.delete(ino);
    this.#left.delete(ino);
    this.#changed.add(ino);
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
    for (const ino of this.#changed) index.setUnsettled(ino, this.#files.get(ino)?.first);
    this.#changed.clear();
  }
}
