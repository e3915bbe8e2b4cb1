import { c, PROT_READ, PROT_WRITE } from "../../../os/libc/mod.ts";
import { canReserve } from "../can_reserve.ts";
import { bytesAt, map, MAP_FIXED, PROT_NONE, RESERVATION, unmap } from "./map.ts";
import type { SmallImage } from "./memory_image.ts";

const MADV_DONTNEED = 4;
/** A range is kept between runs only if this many more would fit, since other kinds of runs reserve their own. */
const HEADROOM = 4;

/**
 * A reservation whose first pages stay in memory between runs, as in a slot of wasmtime's pool. That saves the page faults of a
 * fresh mapping, which take longer than a small script.
 *
 * No run may see a byte of the one before. So `holding` overwrites or discards every accessible byte, whether or not the last run
 * has changed it, and `release` replaces all that a run has added by growing with inaccessible pages.
 */
export class ResidentRange {
  static #spare: ResidentRange | undefined;
  readonly base: bigint;
  readonly #isWorthKeeping: boolean;
  /** The accessible part, without what the current run has added. */
  #bytes: Uint8Array = new Uint8Array();

  /** A range whose accessible part is exactly a copy of the image. The caller releases it. */
  static holding(image: SmallImage, capacity: number, guardBytes: number): ResidentRange {
    let range = ResidentRange.#spare;
    ResidentRange.#spare = undefined;
    if (range?.capacity !== capacity || range.guardBytes !== guardBytes) {
      if (range) range.#unmap();
      range = new ResidentRange(capacity, guardBytes);
    }
    try {
      range.#resize(image.bytes.length);
      range.#reset(image);
    } catch (thrown) {
      range.#unmap();
      throw thrown;
    }
    return range;
  }

  private constructor(readonly capacity: number, readonly guardBytes: number) {
    const bytes = guardBytes + capacity + guardBytes;
    this.base = map(0n, bytes, PROT_NONE, RESERVATION) + BigInt(guardBytes);
    this.#isWorthKeeping = canReserve(HEADROOM * bytes, "inaccessible");
  }

  /** `size` is that to which the memory has grown. */
  release(size: number): void {
    if (ResidentRange.#spare || !this.#isWorthKeeping) return this.#unmap();
    try {
      this.#replace(this.#bytes.length, size, PROT_NONE);
      ResidentRange.#spare = this;
    } catch {
      // The next run reserves a new range.
      this.#unmap();
    }
  }

  #reset({ bytes, gapStart, gapEnd }: SmallImage): void {
    this.#bytes.set(bytes.subarray(0, gapStart));
    // Discarded pages read as zeros. The kernel refuses to discard locked ones.
    if (c.madvise(this.base + BigInt(gapStart), gapEnd - gapStart, MADV_DONTNEED) !== 0) {
      this.#bytes.fill(0, gapStart, gapEnd);
    }
    this.#bytes.set(bytes.subarray(gapEnd), gapEnd);
  }

  #resize(size: number): void {
    if (size === this.#bytes.length) return;
    this.#replace(size, this.#bytes.length, PROT_NONE);
    this.#replace(this.#bytes.length, size, PROT_READ | PROT_WRITE);
    this.#bytes = bytesAt(this.base, size);
  }

  /** Puts fresh pages between two offsets, if the first is the lower one. */
  #replace(start: number, end: number, protection: number): void {
    if (start < end) map(this.base + BigInt(start), end - start, protection, RESERVATION | MAP_FIXED);
  }

  #unmap(): void {
    unmap(this.base - BigInt(this.guardBytes), this.guardBytes + this.capacity + this.guardBytes);
  }
}
