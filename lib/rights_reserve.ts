import { Errno, errnoOf, replaceFile, replaceFileSync } from "../os/mod.ts";

const RESERVE_BYTES = 256 * 1024;
/** For the last block of a file, and for its folder. */
const SLACK_BYTES = 16 * 1024;
const PIECE_BYTES = 4096;

/** Room in a home, held by the file `rights.reserve`, so that a withdrawn right can be saved on a full disk. */
export class RightsReserve {
  readonly #file: string;

  constructor(home: string) {
    this.#file = `${home}/rights.reserve`;
  }

  /** Grows to its full size, as far as the disk has room. */
  fill(): void {
    try {
      using file = Deno.openSync(this.#file, { append: true, create: true, mode: 0o600 });
      for (let { size } = file.statSync(); size < RESERVE_BYTES;) {
        // A file system may compress zeros to nothing.
        size += file.writeSync(crypto.getRandomValues(new Uint8Array(PIECE_BYTES)));
      }
    } catch { /* The next start or use tries again. */ }
  }

  /** `replaceFile` that uses the reserve if the disk is full. */
  async replace(path: string, contents: Uint8Array | string): Promise<void> {
    await replaceFile(path, contents).catch((thrown) =>
      this.retry(thrown, contents.length, () => replaceFileSync(path, contents))
    );
  }

  /**
   * Repeats a write of `bytes` that has failed for lack of room, and throws any other failure. The write blocks, so that
   * the node's other writers do not get the room first.
   */
  retry(failure: unknown, bytes: number, write: () => void): void {
    if (errnoOf(failure) !== Errno.ENOSPC && errnoOf(failure) !== Errno.EDQUOT) throw failure;
    try {
      Deno.truncateSync(this.#file, Math.max(0, Deno.statSync(this.#file).size - bytes - SLACK_BYTES));
    } catch {
      throw failure;
    }
    try {
      write();
    } finally {
      this.fill();
    }
  }
}
