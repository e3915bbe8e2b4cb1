import { type ChunkLocation, decodeDescriptor } from "../chunks/mod.ts";
import type { ContentWriter } from "../contents/mod.ts";
import { LiveIds } from "./live_ids.ts";
import type { ChunkRowsWriter } from "../store/mod.ts";

/** Sums the bytes that contents take in packs, counting each chunk once. */
export class ContentTally {
  /** The size of the counted chunks that are not stored here. */
  absentBytes = 0;
  readonly #contents: ContentWriter;
  readonly #ids = new LiveIds();
  /** Versions of a file share most of their lists, and none is walked twice. */
  readonly #entered = new Set<string>();
  readonly #counted: LiveIds | undefined;

  /** The chunks that `beside` has counted are left out. */
  constructor(contents: ContentWriter, beside?: ContentTally) {
    this.#counted = beside && beside.#ids;
    this.#contents = contents;
  }

  /** Returns the size of the content's chunks that are stored here and were not counted before. */
  add(content: Uint8Array | null, onCounted?: (location: ChunkLocation) => void): number {
    if (content === null || content.length === 0) return 0;
    const { reader, store } = this.#contents;
    let bytes = 0;
    for (const id of reader.ids(decodeDescriptor(content), this.#entered)) {
      if (this.#ids.has(id) || this.#counted?.has(id)) continue;
      this.#ids.add(id);
      const location = store.index.find(id);
      if (location) onCounted?.(location);
      if (location) bytes += location.length;
      else this.absentBytes += store.index.absentBytes?.(id) ?? 0;
    }
    return bytes;
  }

  has(content: Uint8Array): boolean {
    const id = content.length === 0 ? undefined : decodeDescriptor(content).id;
    return id === undefined || this.#ids.has(id);
  }

  /** Marks as purged those of the contents that the tally does not have. */
  purgeOthers(contents: readonly Uint8Array[], chunks: ChunkRowsWriter): void {
    for (const { id, depth, size } of contents.map(decodeDescriptor)) {
      if (id === undefined || this.#ids.has(id)) continue;
      chunks.remove(id);
      chunks.absent.addPurged({ id, depth, size });
    }
  }
}
