import { Errno, NineError } from "lux9";
import { type Polled, type Poller, POLLOUT } from "../../../faces/fuse/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { c, errno, F_SETFL, OPEN } from "../../../os/libc/mod.ts";

/** ^D, newline and carriage return. */
const LINE_ENDS = [4, 10, 13];

/** A job's standard input. A write waits until the kernel has taken all of it. */
export class Input implements Polled {
  fd = -1;
  /** The last write did not end its line. */
  isInLine = false;
  readonly #poller: Poller;
  #isWriting = false;
  #room: PromiseWithResolvers<void> | undefined;

  constructor(poller: Poller) {
    this.#poller = poller;
  }

  /** Owns the descriptor from now on. */
  connect(fd: number): void {
    c.fcntl(fd, F_SETFL, OPEN.NONBLOCK);
    this.fd = fd;
  }

  async write(data: Uint8Array<ArrayBuffer>, signal: AbortSignal): Promise<number> {
    if (this.#isWriting) throw new NineError("EBUSY", "Another write to the job's input is waiting");
    this.#isWriting = true;
    try {
      for (let done = 0; done < data.length;) {
        const count = c.write(this.fd, data.subarray(done), data.length - done);
        if (count >= 0) done += count;
        else if (errno() === Errno.EAGAIN || errno() === Errno.EINTR) await this.#waitForRoom(signal);
        else throw new NineError("EPIPE", "The job does not read its input");
      }
      if (data.length > 0) this.isInLine = !LINE_ENDS.includes(data[data.length - 1]);
      return data.length;
    } finally {
      this.#isWriting = false;
    }
  }

  close(): void {
    this.ready();
    if (this.fd >= 0) c.close(this.fd);
    this.fd = -1;
  }

  prepare(): number {
    return POLLOUT;
  }

  ready(): void {
    this.#poller.delete(this);
    this.#room?.resolve();
  }

  #waitForRoom(signal: AbortSignal): Promise<void> {
    this.#room = Promise.withResolvers();
    this.#poller.add(this);
    return orAborted(this.#room.promise, signal);
  }
}
