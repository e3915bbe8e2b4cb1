import { NineError, reasonOf, Subscribers } from "../../../os/mod.ts";
import type { MemberStream } from "../tls/mod.ts";

/** A stream of a QUIC connection. `read` returns null however it ended, as on a direct stream. */
export class QuicStream implements MemberStream {
  readonly isRelayed = false;
  readonly closed = new Subscribers();
  heardAt = performance.now();
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>;
  #unread: Uint8Array = new Uint8Array();
  #isClosed = false;
  /** Fails the writes that wait for a reader which has stopped reading. */
  readonly #waiting = new Set<(reason: unknown) => void>();

  constructor(
    { readable, writable }: Deno.QuicBidirectionalStream,
    readonly address: string,
    readonly onWrite?: (count: number) => void,
  ) {
    this.#reader = readable.getReader();
    this.#writer = writable.getWriter();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  async read(into: Uint8Array): Promise<number | null> {
    if (this.#isClosed) return null;
    if (this.#unread.length === 0) {
      const chunk = await this.#reader.read().catch(() => undefined);
      if (chunk?.value === undefined) {
        this.close();
        return null;
      }
      this.#unread = chunk.value;
      this.heardAt = performance.now();
    }
    const count = Math.min(into.length, this.#unread.length);
    into.set(this.#unread.subarray(0, count));
    this.#unread = this.#unread.subarray(count);
    return count;
  }

  async write(bytes: Uint8Array): Promise<number> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#waiting.add(reject);
    this.onWrite?.(bytes.length);
    try {
      // A copy, as the caller may use its buffer again after a close, while Deno still sends from it.
      this.#writer.write(new Uint8Array(bytes)).then(resolve, reject);
      await promise;
      return bytes.length;
    } catch (thrown) {
      this.close();
      throw new NineError("ECONNRESET", `The stream to ${this.address} has ended: ${reasonOf(thrown)}`);
    } finally {
      this.#waiting.delete(reject);
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    // Both fail if the connection has ended first.
    this.#writer.close().catch(() => {});
    this.#reader.cancel().catch(() => {});
    for (const reject of this.#waiting) reject(new Error("It was closed"));
    this.closed.emit();
  }
}
