import { Socket } from "node:net";
import { ioBuffer } from "../../lib/io/io_buffer.ts";
import { FRAME_HEAD_BYTES, frameHead } from "../../mesh/network/resumable/mod.ts";
import {
  c,
  errno,
  F_DUPFD_CLOEXEC,
  MSG_DONTWAIT,
  MSG_NOSIGNAL,
  resetConnection,
  SHUT_WR,
} from "../../os/libc/mod.ts";
import { Errno, NineError } from "../../os/mod.ts";
import type { Meter } from "./terms.ts";
import { TUNNEL, type Tunnel, type TunnelEnd } from "./tunnel.ts";

/** `failed` is a failure of this socket, `broken` of the other node's. `reset` has any other cause. */
export type Outcome = "done" | "failed" | "broken" | "reset";

/** One read. A sender may overdraw its credit by that much. */
const PIECE_BYTES = 64 * 1024 - 64;
const WINDOW_BYTES_FIRST = 32 * 1024;
const WINDOW_BYTES_MAX = 4 * 1024 * 1024;
/** A shorter read does not wait for a turn. */
const BULK_BYTES = 2048;
/** All sockets read into this, as the stream copies at once. */
const frame = ioBuffer(FRAME_HEAD_BYTES + PIECE_BYTES);

/** A TCP socket as one end of a connection in a tunnel. If either end breaks, the other gets a reset. */
export class CarriedSocket implements TunnelEnd {
  bytesIn = 0;
  bytesOut = 0;
  readonly #socket: Socket;
  #credit = WINDOW_BYTES_FIRST;
  #window = WINDOW_BYTES_FIRST;
  /** Bytes from the tunnel: those that wait for the socket, and those that it took and that are not credited again. */
  #queued = 0;
  #uncredited = 0;
  #creditTimer: ReturnType<typeof setTimeout> | undefined;
  #isResting = false;
  #hasReadAll = false;
  #cannotWrite = false;
  /** The `end` or `broken` that follows the queued bytes. */
  #last: number | undefined;
  #isDeliveredHere = false;
  #isDeliveredThere = false;
  #isOver = false;

  /** Owns `fd`. */
  constructor(
    readonly tunnel: Tunnel,
    readonly number: number,
    readonly fd: number,
    readonly meter: Meter,
    readonly onEnd: (outcome: Outcome) => void,
  ) {
    this.#socket = socketOn(fd, (count) => this.#send(count)).on(
      "error",
      () => this.#end("failed", TUNNEL.broken),
    ).on("end", () => {
      this.#hasReadAll = true;
      if (this.#cannotWrite) this.#end("failed", TUNNEL.broken);
      else tunnel.send(TUNNEL.end, number);
    });
    tunnel.ends.set(number, this);
  }

  takeData(bytes: Uint8Array): void {
    if (this.#cannotWrite || this.#socket.destroyed) return;
    if (this.#queued + this.#uncredited + bytes.length > this.#window + PIECE_BYTES) return this.reset();
    const sent = this.#queued > 0
      ? 0
      : c.send(this.fd, bytes as Uint8Array<ArrayBuffer>, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno() !== Errno.EAGAIN) {
      // A server may answer and close before it has read everything. Its answer still counts.
      this.#cannotWrite = true;
      return this.#hasReadAll ? this.#end("failed", TUNNEL.broken) : undefined;
    }
    if (sent > 0) this.#wrote(sent);
    if (sent === bytes.length) return;
    const rest = bytes.slice(Math.max(sent, 0));
    this.#queued += rest.length;
    this.#socket.write(rest, (failure) => {
      if (failure || this.#isOver) return;
      this.#queued -= rest.length;
      this.#wrote(rest.length);
      this.#finish();
    });
  }

  takeFrame(type: number, count: number): void {
    if (type === TUNNEL.credit) {
      this.#credit = Math.min(this.#credit + count, WINDOW_BYTES_MAX);
      return this.#resume();
    }
    if (type === TUNNEL.delivered) this.#isDeliveredThere = true;
    else if (type === TUNNEL.end || type === TUNNEL.broken) this.#last = type;
    else return this.#end("reset");
    this.#finish();
  }

  reset(): void {
    this.#end("reset", TUNNEL.reset);
  }

  /** False pauses the socket. */
  #send(count: number): boolean {
    const { tunnel } = this;
    frameHead(frame, 0, TUNNEL.data, this.number, count);
    tunnel.stream.push(frame.subarray(0, FRAME_HEAD_BYTES + count));
    this.bytesIn += count;
    this.#credit -= count;
    const restMs = this.meter(count);
    this.#isResting = restMs > 0 || count >= BULK_BYTES && !tunnel.stream.hasRoom;
    if (restMs > 0) setTimeout(this.#endRest, restMs).unref();
    else if (this.#isResting) tunnel.waitForTurn(this.#endRest);
    return !this.#isResting && this.#credit > 0;
  }

  readonly #endRest = (): void => {
    this.#isResting = false;
    this.#resume();
  };

  #resume(): void {
    if (!this.#isResting && this.#credit > 0 && !this.#isOver && !this.#hasReadAll) this.#socket.resume();
  }

  #wrote(count: number): void {
    this.bytesOut += count;
    this.#uncredited += count;
    const restMs = this.meter(count);
    if (this.#uncredited < this.#window / 4) return;
    clearTimeout(this.#creditTimer);
    if (restMs > 0) {
      this.#creditTimer = setTimeout(() => this.#grant(0), restMs);
      return;
    }
    // Each takes only a part of the spare credit, which leaves some to later connections.
    const fairBytes = Math.min(WINDOW_BYTES_MAX, this.tunnel.spareBytes >> 3);
    this.#grant(this.#queued > 0 ? 0 : Math.max(0, Math.min(this.#uncredited, fairBytes - this.#window)));
  }

  #grant(moreBytes: number): void {
    this.#window += moreBytes;
    this.tunnel.spareBytes -= moreBytes;
    this.tunnel.send(TUNNEL.credit, this.number, this.#uncredited + moreBytes);
    this.#uncredited = 0;
  }

  #finish(): void {
    if (this.#queued > 0 || this.#socket.destroyed) return;
    if (this.#last === TUNNEL.broken) return this.#end("broken");
    if (this.#last === TUNNEL.end && !this.#isDeliveredHere) {
      this.#isDeliveredHere = true;
      c.shutdown(this.fd, SHUT_WR);
      this.tunnel.send(TUNNEL.delivered, this.number);
    }
    if (this.#isDeliveredHere && this.#isDeliveredThere) this.#end("done");
  }

  #end(outcome: Outcome, frameType?: number): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#creditTimer);
    if (outcome !== "done") resetConnection(this.fd);
    this.#socket.destroy();
    c.close(this.fd);
    this.tunnel.ends.delete(this.number);
    this.tunnel.spareBytes += this.#window - WINDOW_BYTES_FIRST;
    if (frameType !== undefined) this.tunnel.send(frameType, this.number);
    this.onEnd(outcome);
  }
}

/** A socket that reads into `frame`. It gets a duplicate, since Deno closes the descriptor of a TCP socket that it adopts. */
function socketOn(fd: number, onRead: (count: number) => boolean): Socket {
  const duplicate = c.fcntl(fd, F_DUPFD_CLOEXEC, 0);
  if (duplicate < 0) {
    return new Socket().destroy(new NineError("EMFILE", "No descriptor is left for a connection"));
  }
  return new Socket({
    fd: duplicate,
    allowHalfOpen: true,
    onread: { buffer: frame.subarray(FRAME_HEAD_BYTES), callback: onRead },
  });
}
