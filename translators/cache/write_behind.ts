import { pause } from "../../lib/async/pause.ts";

/** Idle time before writing begins. */
const WRITE_AFTER_MS = 20;
const FILES_MAX = 10_000;

/**
 * Writes results from memory to disk once no new one has come for a while, or too many are waiting. Creating
 * a file takes longer than a small run, so readers are answered first. Results that a killed node had not
 * written are computed again.
 */
export class WriteBehind {
  readonly #waiting = new Map<string, () => Promise<void> | undefined>();
  #writing: Promise<void> | undefined;
  /** When the last result came. */
  #putAtMs = 0;
  #isClosing = false;

  constructor(readonly onWritten: () => void) {}

  /** The disk is slower than the modules. */
  get isFull(): boolean {
    return this.#waiting.size > FILES_MAX;
  }

  has(path: string): boolean {
    return this.#waiting.has(path);
  }

  put(path: string, write: () => Promise<void> | undefined): void {
    this.#putAtMs = performance.now();
    this.#waiting.set(path, write);
    this.#writing ??= this.#writeAll();
  }

  /** Resolves when all is written. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#writing;
  }

  async #writeAll(): Promise<void> {
    for (const [path, write] of this.#waiting) {
      while (this.#mayWait()) await pause(Math.max(0, this.#putAtMs + WRITE_AFTER_MS - performance.now()));
      await write();
      this.#waiting.delete(path);
      this.onWritten();
    }
    this.#writing = undefined;
  }

  #mayWait(): boolean {
    return !this.#isClosing && this.#waiting.size < FILES_MAX / 2 &&
      performance.now() - this.#putAtMs < WRITE_AFTER_MS;
  }
}
