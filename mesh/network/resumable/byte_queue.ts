const BYTES_FIRST = 16 * 1024;

/** A ring of bytes that grows as needed, so that a steady flow allocates nothing. */
export class ByteQueue {
  length = 0;
  #ring = new Uint8Array();
  #start = 0;

  push(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    if (this.length + bytes.length > this.#ring.length) {
      const larger = new Uint8Array(Math.max(BYTES_FIRST, 2 * this.#ring.length, this.length + bytes.length));
      this.copy(0, larger);
      this.#ring = larger;
      this.#start = 0;
    }
    const at = (this.#start + this.length) % this.#ring.length;
    const room = this.#ring.length - at;
    this.#ring.set(bytes.length > room ? bytes.subarray(0, room) : bytes, at);
    if (bytes.length > room) this.#ring.set(bytes.subarray(room));
    this.length += bytes.length;
  }

  /** Copies as many bytes from `offset` on as fit, and returns their number. */
  copy(offset: number, into: Uint8Array): number {
    const count = Math.min(into.length, this.length - offset);
    if (count === 0) return 0;
    const at = (this.#start + offset) % this.#ring.length;
    const first = Math.min(count, this.#ring.length - at);
    into.set(this.#ring.subarray(at, at + first));
    if (first < count) into.set(this.#ring.subarray(0, count - first), first);
    return count;
  }

  drop(count: number): void {
    this.length -= count;
    this.#start = this.length === 0 ? 0 : (this.#start + count) % this.#ring.length;
  }

  /** Frees the memory of an empty queue. */
  trim(): void {
    if (this.length === 0 && this.#ring.length > BYTES_FIRST) this.#ring = new Uint8Array();
  }
}
