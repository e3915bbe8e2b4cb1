import { BLOCK_BYTES } from "../entry.ts";

/** A batch is sent once it has this many bytes. */
export const BATCH_BYTES = 4 << 20;
/** The last file of a batch may take it past `BATCH_BYTES`. */
const BUFFER_BYTES = BATCH_BYTES + (64 << 10);
/** A pass with a few edits needs no shared buffer. */
const SHARED_FROM_BYTES = 256 << 10;

/**
 * The contents of the small files that a pass has queued for the tree. They share one buffer, which is transferred to the main
 * isolate with its batch and comes back with the answer. With a buffer for each file, V8 would mark the whole heap of both
 * isolates for every few megabytes.
 */
export class BatchBytes {
  #length = 0;
  #shared: Uint8Array | undefined;
  readonly #spares: Uint8Array[] = [];
  #scratch = new Uint8Array();

  get length(): number {
    return this.#length;
  }

  /** Room to read one file of at most a block. The next call overwrites it. */
  scratch(size: number): Uint8Array<ArrayBuffer> {
    if (size > this.#scratch.length) this.#scratch = new Uint8Array(Math.min(2 * size, BLOCK_BYTES));
    return this.#scratch;
  }

  /** Returns a copy of `bytes`, which is valid until the buffer from `take` has been transferred. */
  add(bytes: Uint8Array): Uint8Array {
    const start = this.#length;
    const end = this.#length += bytes.length;
    this.#shared ??= this.#spares.pop() ??
      (start > SHARED_FROM_BYTES ? new Uint8Array(BUFFER_BYTES) : undefined);
    if (!this.#shared || end > BUFFER_BYTES) return bytes.slice();
    this.#shared.set(bytes, start);
    return this.#shared.subarray(start, end);
  }

  /** Ends the batch, and returns its shared buffer if it has one. */
  take(): Uint8Array | undefined {
    const shared = this.#shared;
    this.#shared = undefined;
    this.#length = 0;
    return shared;
  }

  /** Keeps a buffer that has come back for a later batch. */
  reuse(buffer: Uint8Array | undefined): void {
    if (buffer) this.#spares.push(buffer);
  }
}
