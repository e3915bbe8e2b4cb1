import type { Duplex } from "../server/transport/duplex.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { HEADER_BYTES } from "../wire/codec.ts";
import { ioBuffer } from "../../lib/io/io_buffer.ts";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";

/** Received at once at most, beyond what a frame that is larger needs, bytes. */
const IN_BYTES = 256 * 1024;
const IN_BYTES_FIRST = 16 * 1024;
/** Memory that an emptied buffer keeps, bytes. */
const KEPT_BYTES = 1024 * 1024;
/** Requests wait with being written while this much is on its way, bytes. */
const OUT_BYTES_MAX = 8 * 1024 * 1024;
const MANY = 8;

/** The receiver of incoming frames. */
export interface FrameSink {
  /** The body is what is left of `from`, and its bytes die when this function returns. */
  frame(type: number, tag: number, from: Reader): void;
  /** The last call: nothing arrives or leaves any more. */
  ended(reason: NineError): void;
}

/** The frames of one connection: what is written in one turn leaves in one write. */
export class Frames {
  /** The largest frame that may arrive, bytes. */
  msize: number;
  /** Where messages are written; call `kick` afterwards. */
  out = new Writer(IN_BYTES_FIRST);
  /** When something last arrived, ms by `performance.now()`. */
  heardAtMs = performance.now();
  #spare = new Writer(IN_BYTES_FIRST);
  #writing = false;
  #kicked = false;
  /** How many frames the last read brought. */
  #together = 0;
  #room: (() => void)[] = [];
  #ended: NineError | undefined;

  constructor(readonly duplex: Duplex, readonly sink: FrameSink, msize: number) {
    this.msize = msize;
  }

  /** Why the connection ended; undefined while it is open. */
  get end(): NineError | undefined {
    return this.#ended;
  }

  /** Receives until the connection ends. It throws nothing. */
  async run(): Promise<void> {
    try {
      await this.#receive();
      this.close(new NineError("ECONNRESET", "The other side closed the connection"));
    } catch (thrown) {
      this.close(
        thrown instanceof NineError
          ? thrown
          : new NineError("ECONNRESET", `The connection broke: ${reasonOf(thrown)}`),
      );
    }
  }

  /** Closes the connection; the first reason counts. */
  close(reason: NineError): void {
    if (this.#ended) return;
    this.#ended = reason;
    try {
      this.duplex.close();
    } catch { /* The other side was faster. */ }
    for (const wake of this.#room.splice(0)) wake();
    this.sink.ended(reason);
  }

  /**
   * Sends what was written since, together with whatever else this turn writes. After many replies at once,
   * it waits until no microtask is left: callers need different numbers of microtasks to issue their next
   * requests.
   */
  kick(): void {
    if (this.#kicked || this.#writing) return;
    this.#kicked = true;
    // The global is loaded at its first use, while an import of node:process would cost every command 20 ms.
    Promise.resolve(this.#send).then(this.#together >= MANY ? globalThis.process.nextTick : this.#send);
  }

  readonly #send = (): void => {
    this.#kicked = false;
    if (!this.#writing) this.#drain();
  };

  /** Whether names that are not UTF-8 go out as bytes. */
  get sendsBytes(): boolean {
    return this.out.sendsBytes;
  }
  set sendsBytes(isSo: boolean) {
    this.out.sendsBytes = this.#spare.sendsBytes = isSo;
  }

  get isFull(): boolean {
    return this.out.length > OUT_BYTES_MAX;
  }

  /** Resolves when less is waiting to leave, or nothing ever will. */
  room(): Promise<void> {
    if (!this.isFull || this.#ended) return Promise.resolve();
    return new Promise((wake) => this.#room.push(wake));
  }

  async #drain(): Promise<void> {
    this.#writing = true;
    try {
      while (this.out.length > 0 && !this.#ended) {
        const full = this.out;
        this.out = this.#spare;
        for (const wake of this.#room.splice(0)) wake();
        for (let bytes = full.written(); bytes.byteLength > 0;) {
          bytes = bytes.subarray(await this.duplex.write(bytes));
        }
        full.clear(Math.max(KEPT_BYTES, 2 * this.msize));
        this.#spare = full;
      }
    } catch (thrown) {
      this.close(new NineError("ECONNRESET", `The connection broke while writing: ${reasonOf(thrown)}`));
    } finally {
      this.#writing = false;
    }
  }

  async #receive(): Promise<void> {
    let bytes = new Uint8Array(IN_BYTES_FIRST);
    let view = new DataView(bytes.buffer);
    let reader = new Reader(bytes, true);
    let start = 0;
    let end = 0;
    const grow = (size: number) => {
      const larger = ioBuffer(size);
      larger.set(bytes.subarray(start, end));
      bytes = larger;
      view = new DataView(larger.buffer, larger.byteOffset);
      reader = new Reader(larger, true);
      end -= start;
      start = 0;
    };
    while (!this.#ended) {
      const count = await this.duplex.read(bytes.subarray(end));
      if (count === null || this.#ended) return;
      this.heardAtMs = performance.now();
      end += count;
      const full = end === bytes.byteLength;
      for (this.#together = 0; end - start >= 4; this.#together++) {
        const size = view.getUint32(start, true);
        if (size < HEADER_BYTES || size > this.msize) {
          throw new NineError(
            "EPROTO",
            `A reply of ${size} bytes; allowed: ${HEADER_BYTES} to msize, ${this.msize}`,
          );
        }
        if (end - start < size) break;
        this.sink.frame(
          view.getUint8(start + 4),
          view.getUint16(start + 5, true),
          reader.window(start + HEADER_BYTES, start + size),
        );
        if (this.#ended) return;
        start += size;
      }
      if (start === end) {
        start = end = 0;
        if (full && bytes.byteLength < IN_BYTES) grow(IN_BYTES);
        continue;
      }
      const wanted = end - start >= 4 ? view.getUint32(start, true) : HEADER_BYTES;
      // A buffer for more than one large frame, so that the rest of the next is seldom moved.
      if (wanted > bytes.byteLength) grow(Math.min(wanted * 2, this.msize + IN_BYTES));
      else if (start > 0) {
        bytes.copyWithin(0, start, end);
        end -= start;
        start = 0;
      }
    }
  }
}
