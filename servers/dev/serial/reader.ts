import { NineError } from "lux9";
import { orAborted } from "../../../lib/async/or_aborted.ts";

/** The bytes that one reader may leave unread: over 20 s at 115,200 baud. */
export const UNREAD_BYTES_MAX = 256 * 1024;

/** The bytes that have arrived for one open file. A reader that falls behind holds up nobody else. */
export class Reader {
  #buffer = new Uint8Array();
  #start = 0;
  #end = 0;
  /** Bytes that found no room. Later ones are dropped too, until a read has reported the gap. */
  #lostBytes = 0;
  #failure: NineError | undefined;
  #changed: PromiseWithResolvers<void> | undefined;

  /** Returns how many bytes found no room. */
  add(bytes: Uint8Array): number {
    if (this.#failure) return 0;
    const unread = this.#end - this.#start;
    if (this.#lostBytes > 0 || unread + bytes.length > UNREAD_BYTES_MAX) {
      this.#lostBytes += bytes.length;
      return bytes.length;
    }
    if (this.#end + bytes.length > this.#buffer.length) {
      const larger = new Uint8Array(2 * (unread + bytes.length));
      larger.set(this.#buffer.subarray(this.#start, this.#end));
      this.#buffer = larger;
      this.#start = 0;
      this.#end = unread;
    }
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
    this.#wake();
    return 0;
  }

  /** Reads fail once they have had the bytes that came before. */
  fail(failure: NineError): void {
    this.#failure ??= failure;
    this.#wake();
  }

  async read(max: number, signal: AbortSignal): Promise<Uint8Array> {
    while (this.#start === this.#end) {
      const lost = this.#lostBytes;
      this.#lostBytes = 0;
      if (lost > 0) {
        throw new NineError(
          "EOVERFLOW",
          `${lost} bytes were lost here, as this reader left ${UNREAD_BYTES_MAX} unread: read faster`,
        );
      }
      if (this.#failure) throw this.#failure;
      await orAborted((this.#changed ??= Promise.withResolvers()).promise, signal);
    }
    const bytes = this.#buffer.slice(this.#start, Math.min(this.#start + max, this.#end));
    this.#start += bytes.length;
    return bytes;
  }

  #wake(): void {
    this.#changed?.resolve();
    this.#changed = undefined;
  }
}
