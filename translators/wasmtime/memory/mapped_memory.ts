import { c, errno, failure, PROT_READ, PROT_WRITE } from "../../../os/libc/mod.ts";
import { bytesAt, map, PROT_NONE, RESERVATION, unmap } from "./map.ts";
import { MemoryImage } from "./memory_image.ts";
import { ResidentRange } from "./resident_range.ts";

/**
 * The linear memory of one run: an image, followed by zeros as it grows. A large image is mapped privately, and unmapped at
 * the end, however the run ended. A small one is copied into a `ResidentRange`.
 */
export class MappedMemory implements Disposable {
  readonly #image: MemoryImage;
  #range: { readonly start: bigint; readonly bytes: number } | undefined;
  #resident: ResidentRange | undefined;
  base = 0n;
  size = 0;
  capacity = 0;

  constructor(image: MemoryImage) {
    this.#image = image;
  }

  /**
   * Maps it, unless an earlier instance of this run has. Compiled code has no bounds checks: it relies on all addresses from the
   * size up to `capacity`, and on `guardBytes` beyond them, being inaccessible.
   */
  open(capacity: number, guardBytes: number): void {
    if (this.#range || this.#resident) return;
    if (this.#image.size > capacity) {
      throw new Error(`An image of ${this.#image.size} bytes does not fit into a memory of ${capacity}`);
    }
    const small = this.#image.asSmall();
    if (small) {
      this.#resident = ResidentRange.holding(small, capacity, guardBytes);
      this.base = this.#resident.base;
    } else {
      const bytes = guardBytes + capacity + guardBytes;
      this.#range = { start: map(0n, bytes, PROT_NONE, RESERVATION), bytes };
      this.base = this.#range.start + BigInt(guardBytes);
      this.#image.mapAt(this.base);
    }
    this.capacity = capacity;
    this.size = this.#image.size;
  }

  growTo(size: number): void {
    if (size <= this.size) return;
    if (size > this.capacity) throw new Error(`A memory of ${size} bytes is larger than ${this.capacity}`);
    if (c.mprotect(this.base + BigInt(this.size), size - this.size, PROT_READ | PROT_WRITE) !== 0) {
      throw failure(errno(), `Growing a memory to ${size} bytes`);
    }
    this.size = size;
  }

  /** Call this while no guest runs. */
  takeImage(): MemoryImage {
    return new MemoryImage(bytesAt(this.base, this.size));
  }

  [Symbol.dispose](): void {
    this.#resident?.release(this.size);
    this.#resident = undefined;
    if (this.#range) unmap(this.#range.start, this.#range.bytes);
    this.#range = undefined;
    this.size = 0;
  }
}
