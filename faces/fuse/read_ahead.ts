import type { RequestContext } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import type { Inode } from "./inodes.ts";

/** Below this latency the kernel's own read-ahead is enough, and faster: its bytes stay in the processor's cache. */
const NEAR_MS = 1;
const BLOCK_BYTES = 256 * 1024;
const BLOCKS_AHEAD = 8;
/** For all files of the process: 32 MiB. */
const BLOCKS_MAX = 128;
/** A change in a host folder is not reported, so a block is dropped after this time, ms. */
const FRESH_MS = 500;
/** After blocks have expired unread, fewer are read ahead. Each time so many were read, it is one more again. */
const REGAIN_BLOCKS = 16;
/** A block that takes this much longer than the quickest has waited in a queue, and so does every other request on that link. */
const QUEUE_MS_MAX = 100;
const BLOCKS_AHEAD_MIN = 2;

interface Block {
  /** Undefined if the read failed. The reader then asks again and gets the error. */
  readonly bytes: Promise<Uint8Array | undefined>;
  cameAtMs: number;
}

/** The blocks of all files, the oldest first, each with what drops it. */
const kept = new Map<Block, () => void>();

/** Reads further ahead in a distant file than the kernel, which stops at 128 KiB unless root tells it otherwise. */
export class ReadAhead {
  readonly #blocks = new Map<number, Block>();
  #isNear = false;
  #expected = 0;
  #bytesInARow = 0;
  #writes = 0;
  #aheadMax = BLOCKS_AHEAD;
  /** The blocks that the link carries without a long queue. */
  #windowBlocks = BLOCKS_AHEAD_MIN;
  #quickestMs = Infinity;

  constructor(
    readonly inode: Pick<Inode, "writes" | "attr">,
    readonly read: (offset: number, count: number) => Promise<Uint8Array>,
    readonly now: () => number = () => performance.now(),
  ) {}

  /** Asks for a file of one block, which is likely to be read next. `asked` is such a read that is under way. */
  start(asked?: Block["bytes"]): void {
    this.#check(0);
    if (this.inode.attr.size <= BLOCK_BYTES) this.#ask(0, asked);
  }

  /** Some of these bytes from their beginning on; undefined where they have to be asked for. */
  async take(
    offset: number,
    count: number,
    { signal }: Pick<RequestContext, "signal">,
  ): Promise<Uint8Array | undefined> {
    const index = Math.floor(offset / BLOCK_BYTES);
    this.#check(index);
    this.#aheadMax = Math.min(BLOCKS_AHEAD, this.#aheadMax + count / BLOCK_BYTES / REGAIN_BLOCKS);
    // The kernel has several reads under way, which may overtake each other.
    this.#bytesInARow = Math.abs(offset - this.#expected) <= BLOCK_BYTES ? this.#bytesInARow + count : 0;
    this.#expected = offset + count;
    const ahead = this.#isNear
      ? 0
      : Math.min(Math.floor(this.#bytesInARow / BLOCK_BYTES) - 2, this.#aheadMax, this.#windowBlocks);
    for (let next = index + 1; next <= index + ahead; next++) this.#ask(next);
    this.#drop(index - 2);
    const block = this.#blocks.get(index);
    if (!block) return undefined;
    const start = offset - index * BLOCK_BYTES;
    const piece = (await orAborted(block.bytes, signal))?.subarray(start, start + count);
    return piece?.length ? piece : undefined;
  }

  /** Records the latency of a read that was not read ahead. */
  took(ms: number): void {
    this.#isNear ||= ms < NEAR_MS;
  }

  clear(): void {
    for (const index of this.#blocks.keys()) this.#drop(index);
  }

  /** Drops the blocks that are out of date. The reader is at the block `index`. */
  #check(index: number): void {
    let isTooFar = false;
    for (const [at, { cameAtMs }] of this.#blocks) {
      if (!(this.now() - cameAtMs > FRESH_MS)) continue;
      // Over a slow link, the block before expires while the next is awaited. Those on their way are still good.
      if (at < index) this.#drop(at);
      else isTooFar = true;
    }
    if (isTooFar) this.#aheadMax /= 4;
    else if (this.#writes === this.inode.writes) return;
    this.clear();
    this.#writes = this.inode.writes;
    this.#bytesInARow = 0;
  }

  #ask(index: number, asked?: Block["bytes"]): void {
    const count = Math.min(BLOCK_BYTES, this.inode.attr.size - index * BLOCK_BYTES);
    if (count <= 0 || this.#blocks.has(index)) return;
    if (kept.size >= BLOCKS_MAX) kept.values().next().value!();
    const block = {
      bytes: asked ?? this.read(index * BLOCK_BYTES, count).catch(() => undefined),
      cameAtMs: Infinity,
    };
    const askedMs = this.now();
    block.bytes.then(() => {
      block.cameAtMs = this.now();
      this.#limitQueue(block.cameAtMs - askedMs);
    });
    this.#blocks.set(index, block);
    kept.set(block, () => this.#drop(index));
  }

  #limitQueue(tookMs: number): void {
    this.#quickestMs = Math.min(this.#quickestMs, tookMs);
    const step = tookMs > this.#quickestMs + QUEUE_MS_MAX ? -1 : 1;
    this.#windowBlocks = Math.max(BLOCKS_AHEAD_MIN, Math.min(BLOCKS_AHEAD, this.#windowBlocks + step));
  }

  #drop(index: number): void {
    kept.delete(this.#blocks.get(index)!);
    this.#blocks.delete(index);
  }
}
