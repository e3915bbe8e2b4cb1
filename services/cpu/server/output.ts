import { Errno } from "lux9";
import type { Polled, Poller } from "../../../faces/fuse/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { c, errno, F_SETFL, OPEN, POLLIN } from "../../../os/libc/mod.ts";

/** Unread output of one stream. One read takes all of it, so this is also what one round trip carries. */
export const KEPT_BYTES_MAX = 1024 * 1024;
const DROPPED_BYTES = KEPT_BYTES_MAX / 8;

/** A job's standard output or error. When the buffer is full the job waits, unless `dropsOldest` is set. */
export class Output implements Polled {
  fd = -1;
  lostBytes = 0;
  readonly #poller: Poller;
  #bytes = new Uint8Array(0);
  #length = 0;
  #isOver = false;
  #dropsOldest = false;
  #news = Promise.withResolvers<void>();

  constructor(poller: Poller) {
    this.#poller = poller;
  }

  /** Owns the descriptor from now on. */
  connect(fd: number): void {
    c.fcntl(fd, F_SETFL, OPEN.NONBLOCK);
    this.fd = fd;
    this.#bytes = new Uint8Array(KEPT_BYTES_MAX);
    this.#poller.add(this);
  }

  set dropsOldest(value: boolean) {
    this.#dropsOldest = value;
    this.#resume();
  }

  /** Waits for output. Returns no bytes at the end, and once `turn` is aborted. */
  async take(max: number, turn: AbortSignal, signal: AbortSignal): Promise<Uint8Array> {
    while (this.#length === 0 && !this.#isOver && !turn.aborted) await orAborted(this.#news.promise, signal);
    if (turn.aborted) return new Uint8Array();
    const taken = this.#bytes.slice(0, Math.min(max, this.#length));
    const wasFull = this.#length === KEPT_BYTES_MAX;
    this.#remove(taken.length);
    if (wasFull) this.#resume();
    return taken;
  }

  /** Has waiting readers look at their turn again. */
  wake(): void {
    this.#news.resolve();
    this.#news = Promise.withResolvers();
  }

  /** Unread output can still be taken. */
  close(): void {
    this.#poller.delete(this);
    if (this.fd >= 0) c.close(this.fd);
    this.fd = -1;
    this.#isOver = true;
    this.wake();
  }

  prepare(): number {
    return POLLIN;
  }

  ready(): void {
    if (this.#length === KEPT_BYTES_MAX) {
      // poll(2) reports a hang-up whatever events are asked for, so a full stream leaves the poller.
      if (!this.#dropsOldest) return this.#poller.delete(this);
      this.#remove(DROPPED_BYTES);
      this.lostBytes += DROPPED_BYTES;
    }
    const count = c.read(this.fd, this.#bytes.subarray(this.#length), KEPT_BYTES_MAX - this.#length);
    if (count > 0) {
      this.#length += count;
      this.wake();
      // The end of a pty is EIO.
    } else if (count === 0 || errno() !== Errno.EAGAIN && errno() !== Errno.EINTR) this.close();
  }

  #remove(count: number): void {
    this.#bytes.copyWithin(0, count, this.#length);
    this.#length -= count;
  }

  #resume(): void {
    if (this.fd >= 0) this.#poller.add(this);
  }
}
