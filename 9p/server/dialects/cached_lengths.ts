import { pause } from "../../../lib/async/pause.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";

/** 9pfuse lets the kernel keep attributes for a second. The rest allows for their way there. */
const CACHED_MS = 1100;
const FILES_MAX = 4096;

interface CachedLength {
  readonly size: number;
  readonly sentMs: number;
}

/**
 * The lengths that the kernel behind one 9pfuse has cached, by qid.path. `cp` and `mv` copy no more than that length, so
 * they would cut off a longer file that was opened in the place of a replaced one.
 */
export class CachedLengths {
  readonly #sent = new Map<number | bigint, CachedLength>();
  readonly #replacedMs = new Map<number | bigint, number>();
  /** When the newest length that had to leave the table was sent. */
  #forgottenMs = -Infinity;

  sent(file: number | bigint, size: number): void {
    this.#sent.delete(file);
    evictOldest(this.#sent.set(file, { size, sentMs: performance.now() }), FILES_MAX, (oldest) => {
      this.#forgottenMs = this.#sent.get(oldest)!.sentMs;
      this.#sent.delete(oldest);
    });
  }

  /** A file of this size is opened in the place of `file`. Waits until the kernel has forgotten a shorter length. */
  async replace(file: number | bigint, size: number): Promise<void> {
    evictOldest(this.#replacedMs.set(file, performance.now()), FILES_MAX);
    const cached = this.#sent.get(file) ?? { size: 0, sentMs: this.#forgottenMs };
    const leftMs = cached.sentMs + CACHED_MS - performance.now();
    if (cached.size < size && leftMs > 0) await pause(leftMs);
  }

  /** Whether the kernel's next question about this file means its replacement. */
  isReplaced(file: number | bigint): boolean {
    return performance.now() - (this.#replacedMs.get(file) ?? -Infinity) < 3 * CACHED_MS;
  }
}
