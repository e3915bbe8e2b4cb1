import type { ChunkLocation } from "./chunk_index.ts";

/** Multiplier of Fibonacci hashing: 2^32 divided by the golden ratio. */
const GOLDEN = 0x9e3779b1;
const PACK_STEP = 2 ** 30;
const WAYS = 4;

/**
 * A fixed-size, four-way set-associative cache of the chunks that were verified since start. A full set
 * evicts its oldest entry, and that chunk is merely verified again. With one way, two colliding chunks of one
 * file were hashed again at every read.
 */
export class VerifiedChunks {
  /**
   * Zero marks an empty slot, so unused pages of memory are never touched. Allocated at the first `add`,
   * which many readers never call.
   */
  #slots: Float64Array | undefined;
  readonly #bits: number;
  readonly #shift: number;

  /** The cache has 2^bits slots of 8 bytes. The default (2 MiB) covers about 8 GiB of chunks. */
  constructor(bits = 18) {
    this.#bits = bits;
    this.#shift = 32 - bits;
  }

  has(location: ChunkLocation): boolean {
    const slots = this.#slots;
    if (slots === undefined) return false;
    const key = keyOf(location);
    const at = this.#first(location);
    return slots[at] === key || slots[at + 1] === key || slots[at + 2] === key || slots[at + 3] === key;
  }

  add(location: ChunkLocation): void {
    if (this.has(location)) return;
    const at = this.#first(location);
    const slots = this.#slots ??= new Float64Array(2 ** this.#bits);
    slots.copyWithin(at + 1, at, at + WAYS - 1);
    slots[at] = keyOf(location);
  }

  #first({ pack, offset }: ChunkLocation): number {
    return (Math.imul(offset ^ Math.imul(pack, GOLDEN), GOLDEN) >>> this.#shift) & -WAYS;
  }
}

/** Offsets in a pack are below 2^30. The key is never zero. */
function keyOf({ pack, offset }: ChunkLocation): number {
  return pack * PACK_STEP + offset + 1;
}
