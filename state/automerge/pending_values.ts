import type { Key } from "../tree/mod.ts";

const FIRST_BYTES = 512;
const LENGTH_BYTES = 4;
/** Stored in place of an offset for a key that is to be deleted. */
const REMOVED = -1;

/**
 * Values by key, back to back in one buffer. An array for each would take five times the memory and load the
 * garbage collector.
 */
export class PendingValues {
  readonly #offsets = new Map<Key, number>();
  #bytes = new Uint8Array(0);
  #view = new DataView(this.#bytes.buffer);
  #end = 0;

  get size(): number {
    return this.#offsets.size;
  }

  keys(): Iterable<Key> {
    return this.#offsets.keys();
  }

  /**
   * Empty for a key that is to be deleted, and undefined for one that was not set. The bytes are a view that
   * never changes.
   */
  get(key: Key): readonly Uint8Array[] | undefined {
    const offset = this.#offsets.get(key);
    if (offset === undefined) return undefined;
    if (offset === REMOVED) return [];
    const start = offset + LENGTH_BYTES;
    return [this.#bytes.subarray(start, start + this.#view.getUint32(offset))];
  }

  set(key: Key, value: Uint8Array | undefined): void {
    this.#offsets.set(key, value === undefined ? REMOVED : this.#end);
    if (value === undefined) return;
    const end = this.#end + LENGTH_BYTES + value.length;
    if (end > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(FIRST_BYTES, end * 2));
      larger.set(this.#bytes);
      this.#bytes = larger;
      this.#view = new DataView(larger.buffer);
    }
    this.#view.setUint32(this.#end, value.length);
    this.#bytes.set(value, this.#end + LENGTH_BYTES);
    this.#end = end;
  }
}
