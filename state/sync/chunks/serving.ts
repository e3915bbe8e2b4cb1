import { Malformed } from "../../tree/mod.ts";
import { type Chunks, FILL_BYTES, type Want, WANT_MAX } from "../protocol/messages.ts";
import type { SyncStore } from "../protocol/sync_store.ts";

/** Answers the peer's requests for chunks. */
export class Serving {
  readonly #store: Pick<SyncStore, "chunk">;
  #owed: Uint8Array[] = [];
  /** The first owed chunk, if it was read and did not fit the last message. */
  #ahead: Uint8Array | undefined;

  /** From the first full message on, chunks are read into this buffer: new ones would keep the garbage collector busy. */
  #room: Uint8Array | undefined;

  constructor(store: Pick<SyncStore, "chunk">) {
    this.#store = store;
  }

  get isIdle(): boolean {
    return this.#owed.length === 0;
  }

  /** Throws Malformed if the peer has too many requests outstanding. */
  receive({ ids }: Want): void {
    if (this.#owed.length + ids.length > 2 * WANT_MAX) {
      throw new Malformed(
        `${this.#owed.length + ids.length} chunks were requested; the limit is ${2 * WANT_MAX}`,
      );
    }
    this.#owed.push(...ids);
  }

  /** The bytes are valid until the next call. */
  next(): Chunks | undefined {
    const chunks: Chunks["chunks"][number][] = [];
    let filled = 0;
    while (this.#owed.length > chunks.length && chunks.length < WANT_MAX) {
      const id = this.#owed[chunks.length];
      const bytes = this.#ahead ?? this.#store.chunk(id, this.#room?.subarray(filled));
      this.#ahead = chunks.length > 0 && filled + (bytes?.length ?? 0) > FILL_BYTES
        ? bytes!.slice()
        : undefined;
      if (this.#ahead) break;
      filled += bytes?.length ?? 0;
      chunks.push({ id, bytes });
    }
    this.#owed = this.#owed.slice(chunks.length);
    if (this.#ahead) this.#room ??= new Uint8Array(FILL_BYTES);
    return chunks.length > 0 ? { kind: "chunks", chunks } : undefined;
  }
}
