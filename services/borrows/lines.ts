import type { MaybePromise } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";

/** Lines that wait for the reader of a control file. Their writers keep them few. */
export class Lines {
  #text = "";
  #bytes: Uint8Array = new Uint8Array();
  #hasEnded = false;
  #changed = Promise.withResolvers<void>();

  push(line: string): void {
    if (this.#hasEnded) return;
    this.#text += `${line}\n`;
    this.#wake();
  }

  /** After the lines so far, the reader gets the end of the file. */
  end(): void {
    this.#hasEnded = true;
    this.#wake();
  }

  read(max: number, signal: AbortSignal): MaybePromise<Uint8Array> {
    if (this.#bytes.length === 0) {
      this.#bytes = new TextEncoder().encode(this.#text);
      this.#text = "";
    }
    if (this.#bytes.length === 0 && !this.#hasEnded) {
      return orAborted(this.#changed.promise, signal).then(() => this.read(max, signal));
    }
    const part = this.#bytes.subarray(0, max);
    this.#bytes = this.#bytes.subarray(part.length);
    return part;
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
