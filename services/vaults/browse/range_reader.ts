import { decodeDescriptor, type Descriptor, List } from "../../../state/chunks/mod.ts";
import { ContentsLost } from "../points/file_contents.ts";

/** Clients read in pieces that are smaller than a chunk, and each read passes through the same lists. */
const CHUNKS_KEPT = 32;

/** Reads any part of a file, and fetches only the chunks of that part. */
export class RangeReader {
  /** Least recently used first. */
  readonly #kept = new Map<string, Uint8Array>();

  /** `fetch` is as `RestorePoints.chunk`. */
  constructor(readonly fetch: (id: Uint8Array) => Promise<Uint8Array | undefined>) {}

  async read(content: Uint8Array, offset: number, length: number): Promise<Uint8Array> {
    const whole = decodeDescriptor(content);
    if (offset + length > whole.size) throw new ContentsLost();
    const bytes = new Uint8Array(length);
    await this.#fill(bytes, whole, offset);
    return bytes;
  }

  async #fill(into: Uint8Array, { id, depth, size }: Descriptor, offset: number): Promise<void> {
    // A hole leaves the zeros.
    if (id === undefined) return;
    const bytes = await this.#chunk(id);
    if (depth === 0) {
      if (bytes.length !== size) throw new ContentsLost();
      return into.set(bytes.subarray(offset, offset + into.length));
    }
    const list = new List(bytes, size);
    for (let done = 0; done < into.length;) {
      const i = list.at(offset + done);
      const part = { id: list.id(i), depth: depth - 1, size: list.ends[i] - list.start(i) };
      const piece = into.subarray(done, list.ends[i] - offset);
      await this.#fill(piece, part, offset + done - list.start(i));
      done += piece.length;
    }
  }

  async #chunk(id: Uint8Array): Promise<Uint8Array> {
    const key = id.toHex();
    let bytes = this.#kept.get(key);
    if (bytes === undefined) {
      const fetched = await this.fetch(id);
      if (fetched === undefined) throw new ContentsLost();
      bytes = new Uint8Array(fetched);
    }
    this.#kept.delete(key);
    this.#kept.set(key, bytes);
    if (this.#kept.size > CHUNKS_KEPT) this.#kept.delete(this.#kept.keys().next().value!);
    return bytes;
  }
}
