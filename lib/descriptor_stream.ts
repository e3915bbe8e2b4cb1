import { Socket } from "node:net";

/** A socket that this process has only by its number, such as an inherited one, as a `Duplex` of 9p/. It needs no permission. */
export class DescriptorStream {
  readonly #socket: Socket;
  /** Bytes that arrived and were not read yet. The socket is paused while there are some. */
  #arrived: Uint8Array[] = [];
  #wake: (() => void) | undefined;
  #isOver = false;

  /** Owns the descriptor from now on. */
  constructor(fd: number) {
    const end = () => {
      this.#isOver = true;
      this.#wake?.();
    };
    this.#socket = new Socket({ fd, readable: true, writable: true })
      .on("data", (bytes: Uint8Array) => {
        this.#arrived.push(bytes);
        if (this.#wake) this.#wake();
        else this.#socket.pause();
      })
      .on("end", end).on("close", end).on("error", end);
  }

  /** Resolves with the number of bytes, or with null once the other end has gone. One read at a time. */
  async read(into: Uint8Array): Promise<number | null> {
    while (this.#arrived.length === 0) {
      if (this.#isOver) return null;
      this.#socket.resume();
      await new Promise<void>((wake) => this.#wake = wake);
      this.#wake = undefined;
    }
    const [first] = this.#arrived;
    const count = Math.min(first.byteLength, into.byteLength);
    into.set(first.subarray(0, count));
    if (count === first.byteLength) this.#arrived.shift();
    else this.#arrived[0] = first.subarray(count);
    return count;
  }

  /** Resolves when the kernel has taken all of `bytes`. */
  write(bytes: Uint8Array): Promise<number> {
    const count = bytes.byteLength;
    return new Promise((resolve, reject) =>
      this.#socket.write(bytes, (error) => error ? reject(error) : resolve(count))
    );
  }

  close(): void {
    this.#arrived = [];
    this.#socket.destroy();
  }
}
