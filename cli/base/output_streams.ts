import { c, errno, hasLibc } from "../../os/libc/libc.ts";
import { Errno } from "../../os/mod.ts";

const POLLOUT = 4;

/**
 * A standard stream that waits for room even if another program has made it non-blocking. Deno's own write fails then,
 * and cannot be repeated: it may have taken some of the bytes. Both methods return the count, which may be 0.
 */
export class OutputStream {
  readonly #fd: number;
  /** Repeats a write that has failed for good, so that callers get Deno's errors. */
  readonly #plain: typeof Deno.stdout;

  constructor(fd: number, plain: typeof Deno.stdout) {
    this.#fd = fd;
    this.#plain = plain;
  }

  writeSync(bytes: Uint8Array): number {
    if (!hasLibc()) return this.#plain.writeSync(bytes);
    const count = this.#writeIfRoom(bytes);
    if (count === 0) c.poll(Int32Array.of(this.#fd, POLLOUT), 1, -1);
    return count;
  }

  async write(bytes: Uint8Array): Promise<number> {
    if (!hasLibc()) return await this.#plain.write(bytes);
    const written = await c.writeInThread(this.#fd, bytes, bytes.length);
    // The other thread's errno cannot be read, so a failed write is repeated here.
    const count = written < 0 ? this.#writeIfRoom(bytes) : written;
    if (count === 0) await c.pollInThread(Int32Array.of(this.#fd, POLLOUT), 1, -1);
    return count;
  }

  #writeIfRoom(bytes: Uint8Array): number {
    const count = c.write(this.#fd, bytes, bytes.length);
    if (count >= 0) return count;
    return errno() === Errno.EAGAIN || errno() === Errno.EINTR ? 0 : this.#plain.writeSync(bytes);
  }
}

export const standardOutput: OutputStream = new OutputStream(1, Deno.stdout);
export const standardError: OutputStream = new OutputStream(2, Deno.stderr);
