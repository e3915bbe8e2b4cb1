import {
  AbstractMultiaddrConnection,
  type AbstractMultiaddrConnectionInit,
  type SendResult,
} from "@libp2p/utils";
import { WINDOW_BYTES } from "../messages.ts";

/** A stream of the main isolate as a connection of libp2p. Nodes of the first release have no other kind. */
export class CarriedConnection extends AbstractMultiaddrConnection {
  #unconsumed = 0;
  /** Bytes that arrived while libp2p was paused. They are acknowledged to the main isolate when it resumes. */
  #held = 0;
  #isPaused = false;

  constructor(readonly port: MessagePort, readonly address: string, init: AbstractMultiaddrConnectionInit) {
    super(init);
    port.onmessage = ({ data }) => this.#receive(data);
  }

  #receive(data: ArrayBuffer | number | null): void {
    if (data === null) {
      this.port.close();
      this.onTransportClosed();
    } else if (typeof data === "number") {
      const wasFull = this.#unconsumed >= WINDOW_BYTES;
      this.#unconsumed -= data;
      if (wasFull && this.#unconsumed < WINDOW_BYTES) this.safeDispatchEvent("drain");
    } else {
      const { byteLength } = data;
      this.onData(new Uint8Array(data));
      if (this.#isPaused) this.#held += byteLength;
      else this.port.postMessage(byteLength);
    }
  }

  override sendData(data: { subarray(): Uint8Array }): SendResult {
    const copy = new Uint8Array(data.subarray());
    const sentBytes = copy.byteLength;
    this.#unconsumed += sentBytes;
    this.port.postMessage(copy.buffer, [copy.buffer]);
    return { sentBytes, canSendMore: this.#unconsumed < WINDOW_BYTES };
  }

  override sendClose(): Promise<void> {
    this.sendReset();
    return Promise.resolve();
  }

  override sendReset(): void {
    this.port.postMessage(null);
    this.port.close();
  }

  override sendPause(): void {
    this.#isPaused = true;
  }

  override sendResume(): void {
    this.#isPaused = false;
    if (this.#held > 0) this.port.postMessage(this.#held);
    this.#held = 0;
  }
}
