import { Errno, NineError } from "lux9";
import { pause } from "../../../lib/async/pause.ts";
import { c, errno, failure, OPEN, POLLIN } from "../../../os/libc/mod.ts";
import { openDevice } from "../open_device.ts";
import type { LineSettings } from "./line_settings.ts";
import { settingsIn, TERMIOS_WORDS, termiosOf, TTY } from "./termios.ts";

const POLLOUT = 0x04;
const LOCK_EX = 2;
const LOCK_NB = 4;
const READ_BYTES = 4096;
/** How soon a write that waits for room notices that it was cancelled. */
const WRITE_POLL_MS = 100;
const DRAIN_POLL_MS = 5;

/** An open serial line of the machine. */
export class Tty {
  #fd: number | undefined;
  /** An eventfd that ends `receive`. */
  readonly #bell: number;

  /** Opens the line. It closes when `receive` ends. */
  constructor(readonly path: string, settings: LineSettings) {
    const fd = this.#fd = openDevice(path, OPEN.RDWR | OPEN.NONBLOCK);
    try {
      // picocom, tio and pyserial take the same lock.
      if (c.flock(fd, LOCK_EX | LOCK_NB) < 0) {
        throw new NineError("EBUSY", `${path} is locked by another driver or program: stop that one`);
      }
      this.configure(settings);
      this.#bell = c.eventfd(0, OPEN.CLOEXEC);
      if (this.#bell < 0) throw failure(errno(), "Make an eventfd");
    } catch (thrown) {
      c.close(fd);
      throw thrown;
    }
  }

  /** Passes on the bytes that arrive, until the line is unplugged or `stop` is called. */
  async receive(onBytes: (bytes: Uint8Array) => void): Promise<void> {
    const fd = this.#descriptor();
    const buffer = new Uint8Array(READ_BYTES);
    try {
      for (;;) {
        // struct pollfd: the descriptor, then events and revents of 16 bits each.
        const polled = Int32Array.of(fd, POLLIN, this.#bell, POLLIN);
        await c.pollInThread(polled, 2, -1);
        if (polled[3] >>> 16) return;
        const count = c.read(fd, buffer, buffer.length);
        if (count > 0) onBytes(buffer.slice(0, count));
        else if (count === 0 || errno() !== Errno.EAGAIN && errno() !== Errno.EINTR) return;
      }
    } finally {
      // close(2) would wait up to 30 s for unsent bytes.
      this.discardOutput();
      this.#fd = undefined;
      c.close(fd);
      c.close(this.#bell);
    }
  }

  stop(): void {
    if (this.#fd !== undefined) c.write(this.#bell, BigUint64Array.of(1n), 8);
  }

  /** Resolves when the kernel has taken all bytes. */
  async write(bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    for (let rest = bytes; rest.length > 0;) {
      signal.throwIfAborted();
      const fd = this.#descriptor();
      const count = c.write(fd, rest, rest.length);
      if (count >= 0) rest = rest.subarray(count);
      else if (errno() === Errno.EAGAIN) await c.pollInThread(Int32Array.of(fd, POLLOUT), 1, WRITE_POLL_MS);
      else if (errno() !== Errno.EINTR) throw failure(errno(), `Write to ${this.path}`);
    }
  }

  /** Resolves when the kernel has no more bytes to send. */
  async drain(signal: AbortSignal): Promise<void> {
    while (this.#ioctl(TTY.TIOCOUTQ, Uint32Array.of(0), "is no serial line")[0] > 0) {
      signal.throwIfAborted();
      await pause(DRAIN_POLL_MS, signal);
    }
  }

  discardOutput(): void {
    if (this.#fd !== undefined) c.ioctlNumber(this.#fd, TTY.TCFLSH, TTY.TCOFLUSH);
  }

  configure(settings: LineSettings): void {
    this.#ioctl(TTY.TCSETS2, termiosOf(settings), "is no serial line");
  }

  /** The settings in force. A line silently replaces those that it cannot do. */
  get settings(): LineSettings {
    return settingsIn(this.#ioctl(TTY.TCGETS2, new Uint32Array(TERMIOS_WORDS), "is no serial line"));
  }

  /** Bits `TIOCM_…`. Undefined for a line without modem signals, such as a pty. */
  get modemBits(): number | undefined {
    const bits = Uint32Array.of(0);
    return c.ioctl(this.#descriptor(), TTY.TIOCMGET, bits) < 0 ? undefined : bits[0];
  }

  setModemBits(bits: number, isOn: boolean): void {
    this.#ioctl(isOn ? TTY.TIOCMBIS : TTY.TIOCMBIC, Uint32Array.of(bits), "has no DTR and RTS");
  }

  setBreak(isOn: boolean): void {
    this.#ioctl(isOn ? TTY.TIOCSBRK : TTY.TIOCCBRK, Uint32Array.of(0), "cannot send a break");
  }

  #ioctl(request: number, argument: Uint32Array, lack: string): Uint32Array {
    if (c.ioctl(this.#descriptor(), request, argument) >= 0) return argument;
    const number = errno();
    throw number === Errno.ENOTTY
      ? new NineError(number, `${this.path} ${lack}`)
      : failure(number, this.path);
  }

  #descriptor(): number {
    if (this.#fd === undefined) throw unplugged(this.path);
    return this.#fd;
  }
}

export function unplugged(path: string): NineError {
  return new NineError("ENODEV", `${path} was unplugged`);
}
