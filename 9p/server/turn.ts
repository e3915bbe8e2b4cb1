/** Bytes that reads may copy in one turn of the event loop, unless the first alone is larger: a few ms of work. */
const TURN_BYTES = 8 * 1024 * 1024;
/** Every read may have this many bytes. */
const SHORT_BYTES = 64 * 1024;

/**
 * Limits the bytes that the reads of all connections copy in one turn of the event loop, during which nothing
 * else runs. The first read gets all that it wants, and later ones less and less: short reads are legal (rule
 * R27).
 */
export class Turn {
  #bytes = 0;
  #isCounting = false;

  /** How many of `wanted` bytes a read may copy now. */
  room(wanted: number): number {
    if (wanted <= SHORT_BYTES || this.#bytes <= SHORT_BYTES) return wanted;
    return Math.min(wanted, Math.max(SHORT_BYTES, Math.floor((TURN_BYTES - this.#bytes) / 2)));
  }

  /** A read has copied so many bytes. */
  copied(bytes: number): void {
    this.#bytes += bytes;
    // Up to here it makes no difference, so small reads one after another pay for no callback.
    if (this.#isCounting || this.#bytes <= SHORT_BYTES) return;
    this.#isCounting = true;
    setImmediate(this.#next);
  }

  readonly #next = () => {
    this.#bytes = 0;
    this.#isCounting = false;
  };
}
