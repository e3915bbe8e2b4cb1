import { ID_BYTES, type PlacedChunk } from "../chunks/mod.ts";

export type ListedChunk = Pick<PlacedChunk, "id" | "length">;

/** Some chunks of one pack. A pack may have a million, and as rows of the database each would take a kilobyte. */
export class ChunkList {
  #ids = new Uint8Array(64 * ID_BYTES);
  readonly #offsets: number[] = [];
  readonly #lengths: number[] = [];

  get count(): number {
    return this.#offsets.length;
  }

  add({ id, offset, length }: PlacedChunk): void {
    const at = this.count * ID_BYTES;
    if (at === this.#ids.length) this.#ids = new Uint8Array(this.#ids.buffer.transfer(2 * at));
    this.#ids.set(id, at);
    this.#offsets.push(offset);
    this.#lengths.push(length);
  }

  *byOffset(): Generator<ListedChunk> {
    const offsets = this.#offsets;
    for (const i of [...offsets.keys()].sort((a, b) => offsets[a] - offsets[b])) {
      yield { id: this.#ids.slice(i * ID_BYTES, (i + 1) * ID_BYTES), length: this.#lengths[i] };
    }
  }
}
