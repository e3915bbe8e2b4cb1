import { Buffer } from "node:buffer";
import { c, OPEN } from "../../../os/libc/mod.ts";

const TIOCSPTLCK = 0x40045431;
const TIOCGPTN = 0x80045430;

/** For tests: the far end of a serial line, which a driver opens at `path`. */
export class Pty implements Disposable {
  readonly path: string;
  /** The bytes that the driver has sent. */
  received = Buffer.alloc(0);
  /** Called whenever `received` has grown. */
  onBytes: (() => void) | undefined;
  #fd: number;
  #unsent = Buffer.alloc(0);
  readonly #timer = setInterval(() => this.#exchange(), 2);

  constructor() {
    this.#fd = c.open(Buffer.from("/dev/ptmx\0"), OPEN.RDWR | OPEN.NOCTTY | OPEN.NONBLOCK | OPEN.CLOEXEC, 0);
    const number = Uint32Array.of(0);
    c.ioctl(this.#fd, TIOCSPTLCK, number);
    c.ioctl(this.#fd, TIOCGPTN, number);
    this.path = `/dev/pts/${number[0]}`;
  }

  send(bytes: Uint8Array | string): void {
    this.#unsent = Buffer.concat([this.#unsent, Buffer.from(bytes)]);
  }

  /** Unplugs the line. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    if (this.#fd >= 0) c.close(this.#fd);
    this.#fd = -1;
  }

  #exchange(): void {
    this.#unsent = this.#unsent.subarray(Math.max(0, c.write(this.#fd, this.#unsent, this.#unsent.length)));
    const buffer = Buffer.alloc(4096);
    const count = c.read(this.#fd, buffer, buffer.length);
    if (count <= 0) return;
    this.received = Buffer.concat([this.received, buffer.subarray(0, count)]);
    this.onBytes?.();
  }
}
