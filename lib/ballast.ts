/** V8 lets buffers grow by a tenth between full collections, so this makes room for 20 MiB more. */
const BALLAST_BYTES = 200 * 1024 * 1024;
/** Taking the ballast costs a collection, which only a transfer of this size repays. */
const TRANSFER_BYTES_MIN = 16 * 1024 * 1024;
const KEEP_MS = 5000;

/**
 * Makes full collections rarer in this isolate while a transfer runs.
 *
 * Buffers count towards V8's limit, which is only 8 MB above a small heap. So the few packs that are under way would start one
 * collection after another, although none of them is garbage. The ballast is a buffer that counts too, and so raises the
 * limit. It is never touched, and takes only address space.
 */
export class Ballast {
  #buffer: ArrayBuffer | undefined;
  #passedBytes = 0;
  #timer: NodeJS.Timeout | undefined;

  get isHeld(): boolean {
    return this.#buffer !== undefined;
  }

  /** Call it for each large buffer of the transfer. The ballast is dropped some seconds after the last call. */
  notePassing(bytes: number): void {
    (this.#timer ??= setTimeout(() => this.drop(), KEEP_MS).unref()).refresh();
    const wasSmall = this.#passedBytes < TRANSFER_BYTES_MIN;
    this.#passedBytes += bytes;
    if (!wasSmall || this.#passedBytes < TRANSFER_BYTES_MIN) return;
    try {
      this.#buffer = new ArrayBuffer(BALLAST_BYTES);
    } catch (thrown) {
      // The address space is limited, as by `ulimit -v`. The transfer only takes more processor time.
      if (!(thrown instanceof RangeError)) throw thrown;
    }
  }

  /** Leaves the buffer to the garbage collector, since poisoning it would touch all of its pages. */
  drop(): void {
    clearTimeout(this.#timer);
    this.#timer = this.#buffer = undefined;
    this.#passedBytes = 0;
  }
}
