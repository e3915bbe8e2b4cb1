import type { ChunkPlace } from "./chunk_index.ts";

/** Multiplier of Fibonacci hashing: 2^32 divided by the golden ratio. */
const GOLDEN = 0x9e3779b1;
const PACK_STEP = 2 ** 30;
const WAYS = 4;

/**
 * Which chunks were found to be as they should since start: a memory of fixed size. Each place has four slots that
 * it shares with some others, of which the one added first goes; that one is checked again, which costs time and nothing
 * else. With a single slot, two chunks of one file that met in it were hashed anew at every read.
 */
export class Checked {
  /** Zero where there is none, so that pages of memory that hold none are never touched. Made with the first chunk: many readers never have any. */
  #slots: Float64Array | undefined;
  readonly #bits: number;
  readonly #shift: number;

  /** `bits`: there are 2^bits slots of 8 bytes. 2^18, 2 MiB, hold the chunks of some 8 GiB. */
  constructor(bits = 18) {
    this.#bits = bits;
    this.#shift = 32 - bits;
  }

  has(place: ChunkPlace): boolean {
    const slots = this.#slots;
    if (slots === undefined) return false;
    const key = keyOf(place);
    const at = this.#first(place);
    return slots[at] === key || slots[at + 1] === key || slots[at + 2] === key || slots[at + 3] === key;
  }

  add(place: ChunkPlace): void {
    if (this.has(place)) return;
    const at = this.#first(place);
    const slots = this.#slots ??= new Float64Array(2 ** this.#bits);
    slots.copyWithin(at + 1, at, at + WAYS - 1);
    slots[at] = keyOf(place);
  }

  #first({ pack, offset }: ChunkPlace): number {
    return (Math.imul(offset ^ Math.imul(pack, GOLDEN), GOLDEN) >>> this.#shift) & -WAYS;
  }
}

/** Offsets are below 2^30, as packs are. Never zero. */
function keyOf({ pack, offset }: ChunkPlace): number {
  return pack * PACK_STEP + offset + 1;
}
