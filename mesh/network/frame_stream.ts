import { type Duplex, NineError } from "../../9p/mod.ts";
import { FrameReader } from "../../lib/io/frame_reader.ts";
import { onAbort } from "../../lib/async/or_aborted.ts";

/** A frame is `length[4] kind[1]` and `length` bytes. */
const HEAD_BYTES = 5;
const READ_BYTES = 64 * 1024;
/** The stream is closed if the peer takes this long to accept a frame. */
const WRITE_MS = 30_000;
/** The stream is closed if more than this waits to be sent. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024;

export interface Frame {
  readonly kind: number;
  readonly payload: Uint8Array;
}

/** Frames over a stream to another node. A peer that breaks the protocol, or reads too slowly, loses the stream. */
export class FrameStream {
  readonly #duplex: Duplex;
  readonly #payloadBytesMax: number;
  #writing: Promise<void> = Promise.resolve();
  #waitingBytes = 0;
  #isClosed = false;
  /** Grows while a long frame is still arriving, so that a slow link is not taken for a dead one. */
  bytesRead = 0;
  /** One generator for all readers, because a read may return the start of the next frame too. */
  readonly #incoming: AsyncGenerator<Frame>;

  constructor(duplex: Duplex, payloadBytesMax: number) {
    this.#duplex = duplex;
    this.#payloadBytesMax = payloadBytesMax;
    this.#incoming = this.#frames();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Yields frames until the stream ends. Throws EPROTO for a frame that is too long, before allocating it. */
  [Symbol.asyncIterator](): AsyncGenerator<Frame> {
    return this.#incoming;
  }

  async *#frames(): AsyncGenerator<Frame> {
    const reader = new FrameReader<Frame>({
      headBytes: HEAD_BYTES,
      payloadBytes: (head) => {
        const length = head.getUint32(0, true);
        if (length <= this.#payloadBytesMax) return length;
        throw new NineError("EPROTO", `A message of ${length} bytes; the limit is ${this.#payloadBytesMax}`);
      },
      frame: (head, payload) => ({ kind: head.getUint8(4), payload }),
    });
    const buffer = new Uint8Array(READ_BYTES);
    while (!this.#isClosed) {
      const count = await this.#read(buffer);
      if (count === null || this.#isClosed) return;
      this.bytesRead += count;
      for (const frame of reader.add(buffer.subarray(0, count))) {
        yield frame;
        if (this.#isClosed) return;
      }
    }
  }

  /** The next frame. Throws EPROTO if the stream has ended, or the signal's reason. */
  async next(signal: AbortSignal): Promise<Frame> {
    using _listener = onAbort(signal, () => this.close());
    try {
      const { value, done } = await this.#incoming.next();
      if (!done) return value;
    } catch (thrown) {
      signal.throwIfAborted();
      throw thrown;
    }
    signal.throwIfAborted();
    throw new NineError("EPROTO", "The other node closed the connection without an answer");
  }

  /** Resolves when the stream has accepted the frame. Rejects with EPIPE once it is closed, or if too much is queued. */
  send(kind: number, payload: Uint8Array): Promise<void> {
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.close();
    const bytes = new Uint8Array(HEAD_BYTES + payload.byteLength);
    new DataView(bytes.buffer).setUint32(0, payload.byteLength, true);
    bytes[4] = kind;
    bytes.set(payload, HEAD_BYTES);
    this.#waitingBytes += bytes.byteLength;
    const sent = this.#writing.then(() => this.#write(bytes)).finally(() =>
      this.#waitingBytes -= bytes.byteLength
    );
    this.#writing = sent.catch(() => this.close());
    return sent;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      this.#duplex.close();
    } catch { /* The peer closed it first. */ }
  }

  async #read(into: Uint8Array): Promise<number | null> {
    try {
      return await this.#duplex.read(into);
    } catch (thrown) {
      if (this.#isClosed) return null;
      throw thrown;
    }
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (this.#isClosed) throw new NineError("EPIPE", "The connection to the other node is closed");
    using _timer = setTimeout(() => this.close(), WRITE_MS);
    for (let done = 0; done < bytes.byteLength;) done += await this.#duplex.write(bytes.subarray(done));
  }
}
