import {
  AbstractMultiaddrConnection,
  type AbstractMultiaddrConnectionInit,
  type SendResult,
} from "@libp2p/utils";
import type { Socket } from "node:net";

const HANDSHAKE_BYTES_MAX = 16 * 1024;

/** A TCP socket as a connection of libp2p. `@libp2p/tcp` has such a class, but takes no socket that it did not open itself. */
export class SocketConnection extends AbstractMultiaddrConnection {
  /** The first byte that came. It tells a failed handshake from a port that speaks another protocol. */
  firstByte: number | undefined;
  /** Until this is set, the other end may send only as much as a handshake takes. libp2p would buffer megabytes. */
  isProven = false;
  #unprovenBytes = 0;

  /** `address` is the other end's, `tcp!host!port`. */
  constructor(readonly socket: Socket, readonly address: string, init: AbstractMultiaddrConnectionInit) {
    super(init);
    socket.on("data", (bytes: Uint8Array) => {
      this.firstByte ??= bytes[0];
      if (!this.isProven) this.#unprovenBytes += bytes.length;
      if (this.#unprovenBytes <= HANDSHAKE_BYTES_MAX) this.onData(bytes);
      else this.abort(new Error(`Its handshake is longer than ${HANDSHAKE_BYTES_MAX} bytes`));
    });
    socket.on("drain", () => this.safeDispatchEvent("drain"));
    socket.on("error", (error) => this.abort(error));
    socket.on("end", () => socket.destroy());
    socket.on("close", () => this.onTransportClosed());
  }

  override sendData(data: { subarray(): Uint8Array }): SendResult {
    // One write, so that a frame's length and its body leave in one packet.
    const bytes = data.subarray();
    return { sentBytes: bytes.byteLength, canSendMore: this.socket.write(bytes) };
  }

  override sendClose(): Promise<void> {
    this.sendReset();
    return Promise.resolve();
  }

  override sendReset(): void {
    this.socket.destroy();
  }

  override sendPause(): void {
    this.socket.pause();
  }

  override sendResume(): void {
    this.socket.resume();
  }
}
