import { within } from "../../lib/async/pause.ts";
import { DelayWindow } from "../../lib/io/delay_window.ts";

export const PIECE_BYTES = 32 * 1024;
/** The link is slow once a transfer has taken this long, and until its window has grown to `FAST_BYTES`. */
const SLOW_MS = 1000;
const FAST_BYTES = 1024 * 1024;
/** A piece that takes longer waits for its server, and must not hold up other files. */
const STUCK_MS = 2000;
const TRIAL_MS = 5000;

type Transfer = (at: number, count: number) => Promise<number>;

/** Replies share one stream. So on a slow link, large reads and writes go in a few small pieces, which other requests can pass. */
export class BulkPacer {
  #window: DelayWindow | undefined;
  #isMeasured = false;
  /** A transfer on a link of unknown speed. A read-ahead of megabytes waits for its result. */
  #trial: Promise<void> | undefined;
  #underWay = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(readonly now: () => number = () => performance.now()) {}

  /** Reads or writes `length` bytes by one or more calls of `transfer`, and returns their count. */
  async run(offset: number, length: number, transfer: Transfer): Promise<number> {
    // Most files are small, and must not wait behind a large one.
    const isStart = offset < PIECE_BYTES;
    if (this.#trial && !isStart) await this.#trial;
    if (this.#window && !isStart) return await this.#inPieces(length, transfer);
    const startedMs = this.now();
    const whole = transfer(0, length).then((count) => {
      if (count <= PIECE_BYTES) return count;
      this.#isMeasured = true;
      if (this.now() - startedMs > SLOW_MS) this.#window ??= new DelayWindow(2 * PIECE_BYTES, FAST_BYTES);
      return count;
    });
    if (!this.#isMeasured && !isStart) {
      this.#trial ??= within(TRIAL_MS, whole.catch(() => {})).then(() => this.#trial = undefined);
    }
    return await whole;
  }

  /** Sends all pieces in their order, and returns the bytes up to the first short one. */
  async #inPieces(length: number, transfer: Transfer): Promise<number> {
    let end = length;
    const send = async (at: number) => {
      await new Promise<void>((start) => (this.#waiting.push(start), this.#admit()));
      const startedMs = this.now();
      const wanted = Math.min(PIECE_BYTES, end - at);
      using dentry = new DisposableStack();
      dentry.defer(() => (this.#underWay -= PIECE_BYTES, this.#admit()));
      if (wanted <= 0) return;
      using _timer = setTimeout(() => dentry.dispose(), STUCK_MS);
      const count = await transfer(at, wanted).catch((thrown) => (end = 0, Promise.reject(thrown)));
      if (count < wanted) {
        end = Math.min(end, at + count);
        return;
      }
      // A lone reader never fills the window, and must get back to whole reads too.
      this.#window?.confirmed(count, this.now() - startedMs, Infinity);
    };
    const results = await Promise.allSettled(
      Array.from({ length: Math.ceil(length / PIECE_BYTES) }, (_, i) => send(i * PIECE_BYTES)),
    );
    if (this.#window?.bytes === FAST_BYTES) {
      this.#window = undefined;
      this.#admit();
    }
    for (const result of results) if (result.status === "rejected") throw result.reason;
    return end;
  }

  #admit(): void {
    while (this.#waiting.length > 0 && this.#underWay < (this.#window?.bytes ?? Infinity)) {
      this.#underWay += PIECE_BYTES;
      this.#waiting.shift()!();
    }
  }
}
