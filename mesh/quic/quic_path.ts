import { onAbort } from "../../lib/async/or_aborted.ts";
import { stretched } from "../../lib/time/slowdown.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Key } from "../member/mod.ts";
import { answer, type Incoming, type MemberStream, readKind, requestKind, writeAll } from "../tls/mod.ts";
import { QuicStream } from "./quic_stream.ts";

/** How long a new stream has to name its kind. */
const KIND_MS = 10_000;
/** As long as QUIC waits for a silent end. */
const PROBE_MS = 8000;

/** A QUIC connection whose ends have both proven their keys. Either end opens streams on it. */
export class QuicPath {
  /** Resolves when the connection has ended. */
  readonly ended: Promise<void>;
  readonly #streams = new Set<MemberStream>();
  #usedAt = performance.now();
  #probing: Promise<boolean> | undefined;

  /** `address` is the other end's, `udp!host!port`. */
  constructor(
    readonly conn: Deno.QuicConn,
    readonly key: Key,
    readonly address: string,
    readonly incoming: Incoming,
  ) {
    this.ended = this.#accept().catch(() => {}).finally(() => this.close());
  }

  /** The time since it last carried a stream. */
  get idleMs(): number {
    return this.#streams.size > 0 ? 0 : performance.now() - this.#usedAt;
  }

  async open(kind: string, signal: AbortSignal): Promise<MemberStream> {
    const ends = await this.conn.createBidirectionalStream({ sendOrder: sendOrderOf(kind) }).catch(
      (thrown) => {
        throw new NineError("EHOSTUNREACH", `${this.address}: ${reasonOf(thrown)}`);
      },
    );
    const stream = this.#track(ends);
    using _listener = onAbort(signal, () => stream.close());
    try {
      signal.throwIfAborted();
      await requestKind(stream, kind);
      return stream;
    } catch (thrown) {
      if (stream.isClosed) throw new NineError("EHOSTUNREACH", `${this.address}: It does not answer`);
      stream.close();
      throw thrown;
    }
  }

  /** Whether neither a new stream nor any other gets a byte for a while. Keep-alives are small, and may pass where data does not. */
  isStalled(): Promise<boolean> {
    return this.#probing ??= this.#probe().finally(() => this.#probing = undefined);
  }

  async #probe(): Promise<boolean> {
    const start = performance.now();
    const late = AbortSignal.timeout(stretched(PROBE_MS));
    const others = [...this.#streams];
    await this.open("try", late).then((stream) => stream.close(), () => {});
    return late.aborted && others.every(({ heardAt }) => heardAt <= start);
  }

  close(): void {
    this.conn.close();
    for (const stream of [...this.#streams]) stream.close();
  }

  async #accept(): Promise<void> {
    for await (const ends of this.conn.incomingBidirectionalStreams) {
      const stream = this.#track(ends);
      this.#admit(stream, ends.writable).catch(() => stream.close());
    }
  }

  async #admit(stream: MemberStream, writable: Deno.QuicSendStream): Promise<void> {
    using _timer = setTimeout(() => stream.close(), stretched(KIND_MS));
    const { judge, take } = this.incoming;
    const kind = await readKind(stream);
    writable.sendOrder = sendOrderOf(kind);
    const refusal = judge(this.key, kind);
    await writeAll(stream, answer(refusal));
    // The member may have been removed while the answer was sent.
    if (refusal ?? judge(this.key, kind)) stream.close();
    else take(this.key, kind, stream);
  }

  #track(ends: Deno.QuicBidirectionalStream): MemberStream {
    const stream = new QuicStream(ends, this.address);
    this.#streams.add(stream);
    stream.closed.subscribe(() => {
      this.#streams.delete(stream);
      this.#usedAt = performance.now();
    });
    return stream;
  }
}

/** Copies of volumes give way to all other streams. */
function sendOrderOf(kind: string): number {
  return kind.startsWith("sync ") ? 0 : 1;
}
