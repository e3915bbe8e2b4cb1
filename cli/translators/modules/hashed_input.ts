import { createHash } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import { checkNext } from "./growing_file.ts";

const PIECE_BYTES = 256 * 1024;
const AHEAD_BYTES_MAX = 64 * 1024 * 1024;
/** A stream that is still open after this time may never end, as with `tail -f`. */
const WAIT_MS = 2000;

type Read = (offset: number, into: Uint8Array) => number | Promise<number>;

/** A stream whose hash is needed before its reader has come to the end. The rest is then read ahead, into memory. */
export class HashedInput {
  readonly #read: Read;
  readonly #hash = createHash("sha256");
  readonly #buffer = new Uint8Array(PIECE_BYTES);
  readonly #ahead: Uint8Array[] = [];
  #fetching: Promise<void> | undefined;
  #fetchedBytes = 0;
  #givenBytes = 0;
  #isEnded = false;

  constructor(read: Read) {
    this.#read = read;
  }

  async read(offset: number, into: Uint8Array): Promise<number> {
    checkNext(offset, this.#givenBytes);
    if (this.#ahead.length === 0 && !this.#isEnded) await this.#fetch();
    const piece = this.#ahead.shift();
    if (!piece) return 0;
    const count = readBytes(piece, 0, into);
    if (count < piece.length) this.#ahead.unshift(piece.subarray(count));
    this.#givenBytes += count;
    return count;
  }

  /** The SHA-256 of the whole stream. Undefined if it is too long, has failed, or is slow and not sure to end. */
  async hash(willEnd: () => boolean): Promise<string | undefined> {
    let isWanted = true;
    const readAhead = async () => {
      while (isWanted && !this.#isEnded && this.#fetchedBytes - this.#givenBytes < AHEAD_BYTES_MAX) {
        await this.#fetch();
      }
    };
    // The reader gets the same error when it comes that far.
    const reading = readAhead().catch(() => {});
    await Promise.race([reading, pause(WAIT_MS, undefined, { ref: false })]);
    if (willEnd()) await reading;
    isWanted = false;
    return this.#isEnded ? this.#hash.copy().digest("hex") : undefined;
  }

  #fetch(): Promise<void> {
    return this.#fetching ??= Promise.try(() => this.#read(this.#fetchedBytes, this.#buffer)).then(
      (count) => {
        const piece = this.#buffer.slice(0, count);
        this.#hash.update(piece);
        this.#fetchedBytes += count;
        this.#isEnded = count === 0;
        if (count > 0) this.#ahead.push(piece);
        this.#fetching = undefined;
      },
    );
  }
}
