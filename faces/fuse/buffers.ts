import { ioBuffer } from "../../lib/io/io_buffer.ts";

/** Smaller ones are cheap to make. */
const POOLED_BYTES_MIN = 32 * 1024;
const FREE_MAX = 4;

/** Memory for replies to large reads, used again: the page faults of a new buffer cost more than filling it. */
export class Buffers {
  readonly #free: Uint8Array<ArrayBuffer>[] = [];

  /** At least so many bytes, which may be those of an earlier read. */
  take(bytes: number): Uint8Array<ArrayBuffer> {
    const free = bytes < POOLED_BYTES_MIN ? undefined : this.#free.pop();
    return free && free.length >= bytes ? free : ioBuffer(bytes);
  }

  /** Nobody reads or writes it any more. */
  giveBack(buffer: Uint8Array<ArrayBuffer>): void {
    if (buffer.length >= POOLED_BYTES_MIN && this.#free.length < FREE_MAX) this.#free.push(buffer);
  }
}
