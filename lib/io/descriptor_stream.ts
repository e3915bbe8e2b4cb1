import { Socket } from "node:net";

const BUFFER_BYTES = 64 * 1024;

/** A socket that this process has only by its number, such as an inherited one, as a `Duplex` of 9p/. Making one needs the permission for FFI. */
export class DescriptorStream {
  readonly #socket: Socket;
  /** The socket reads into this. By itself, it would allocate a buffer for each read. */
  readonly #buffer = new Uint8Array(BUFFER_BYTES);
  /** Bytes that arrived and were not read yet. The socket is paused while there are some. */
  #arrived: Uint8Array[] = [];
  #reader: { readonly into: Uint8Array; resolve(count: number | null): void } | undefined;
  #isPaused = false;
  #isOver = false;

  /** Owns the descriptor from now on. */
  constructor(fd: number) {
    const end = () => {
      this.#isOver = true;
      this.#reader?.resolve(null);
    };
    this.#socket = new Socket({
      fd,
      // Otherwise the other end's close starts a shutdown, and Deno never frees a socket that is destroyed during one.
      allowHalfOpen: true,
      onread: { buffer: this.#buffer, callback: (count: number) => this.#take(count) },
    }).on("end", end).on("close", end).on("error", end);
  }

  /** Resolves with the number of bytes, or with null once the other end has gone. One read at a time. */
  read(into: Uint8Array): Promise<number | null> {
    const [first] = this.#arrived;
    if (first === undefined) {
      if (this.#isOver) return Promise.resolve(null);
      if (this.#isPaused) this.#socket.resume();
      this.#isPaused = false;
      return new Promise((resolve) => this.#reader = { into, resolve });
    }
    const count = Math.min(first.byteLength, into.byteLength);
    into.set(first.subarray(0, count));
    if (count === first.byteLength) this.#arrived.shift();
    else this.#arrived[0] = first.subarray(count);
    return Promise.resolve(count);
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

  /** False pauses the socket. */
  #take(count: number): boolean {
    const reader = this.#reader;
    this.#reader = undefined;
    const taken = Math.min(count, reader?.into.byteLength ?? 0);
    reader?.into.set(this.#buffer.subarray(0, taken));
    reader?.resolve(taken);
    if (taken < count) this.#arrived.push(this.#buffer.slice(taken, count));
    this.#isPaused ||= reader === undefined;
    return !this.#isPaused;
  }
}
