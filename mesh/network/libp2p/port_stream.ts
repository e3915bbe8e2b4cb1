import type { Duplex } from "../../../9p/mod.ts";
import { NineError, Subscribers } from "../../../os/mod.ts";
import { RELAYED, WINDOW_BYTES } from "./messages.ts";

/** The main isolate's end of a stream whose other end is in the Worker. */
export class PortStream implements Duplex {
  heardAt = performance.now();
  readonly closed = new Subscribers();
  readonly #chunks: Uint8Array[] = [];
  #unconsumed = 0;
  #hasEnded = false;
  #isClosed = false;
  #wakeReader: (() => void) | undefined;
  #wakeWriter: (() => void) | undefined;

  constructor(readonly port: MessagePort, readonly address = RELAYED) {
    port.onmessage = ({ data }) => this.#receive(data);
  }

  get isRelayed(): boolean {
    return this.address === RELAYED;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  async read(into: Uint8Array): Promise<number | null> {
    while (this.#chunks.length === 0) {
      if (this.#hasEnded || this.#isClosed) {
        this.close();
        return null;
      }
      await new Promise<void>((wake) => this.#wakeReader = wake);
    }
    const [first] = this.#chunks;
    const count = Math.min(first.length, into.length);
    into.set(first.subarray(0, count));
    if (count === first.length) this.#chunks.shift();
    else this.#chunks[0] = first.subarray(count);
    if (!this.#isClosed) this.port.postMessage(count);
    return count;
  }

  async write(bytes: Uint8Array): Promise<number> {
    while (this.#unconsumed >= WINDOW_BYTES && !this.#isClosed && !this.#hasEnded) {
      await new Promise<void>((wake) => this.#wakeWriter = wake);
    }
    if (this.#isClosed || this.#hasEnded) {
      throw new NineError("ECONNRESET", "The libp2p stream has ended");
    }
    const copy = bytes.slice(0, WINDOW_BYTES);
    const { length } = copy;
    this.#unconsumed += length;
    this.port.postMessage(copy.buffer, [copy.buffer]);
    return length;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.port.postMessage(null);
    this.port.close();
    this.#wake();
    this.closed.emit();
  }

  #receive(data: ArrayBuffer | number | null): void {
    if (typeof data === "number") this.#unconsumed -= data;
    else if (data === null) this.#hasEnded = true;
    else {
      this.heardAt = performance.now();
      this.#chunks.push(new Uint8Array(data));
    }
    this.#wake();
  }

  #wake(): void {
    const reader = this.#wakeReader;
    const writer = this.#wakeWriter;
    this.#wakeReader = this.#wakeWriter = undefined;
    reader?.();
    writer?.();
  }
}
