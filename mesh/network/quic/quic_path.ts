import { writeAll } from "../../../lib/io/write_all.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";
import { within } from "../../../lib/async/pause.ts";
import { stretched } from "../../../lib/time/slowdown.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { Key } from "../../membership/mod.ts";
import { answer, type Incoming, type MemberStream, readExactly, readKind, requestKind } from "../tls/mod.ts";
import { QuicStream } from "./quic_stream.ts";

/** How long a new stream has to name its kind. */
const KIND_MS = 10_000;
/** As long as QUIC waits for a silent end. */
const PROBE_MS = 8000;
/** A probe is a stream of the empty kind, with enough zeros to fill a packet. The other end closes it once it has them all. */
const PROBE = { kind: "", bytes: 1500, sendOrder: 2 };
/** Fewer bytes cannot have made a large packet. */
const UNPROBED_BYTES_MAX = 512;
const PROBE_GAP_MS = 2000;

/** A QUIC connection whose ends have both proven their keys. Either end opens streams on it. */
export class QuicPath {
  /** Resolves when the connection has ended. */
  readonly ended: Promise<void>;
  readonly #streams = new Set<MemberStream>();
  #usedAt = performance.now();
  #unprobedBytes = 0;
  #probeDueAt = 0;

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

  /** Only the sender knows that large packets may be stuck, so each end probes its own direction. */
  get needsProbe(): boolean {
    return this.#unprobedBytes > UNPROBED_BYTES_MAX && performance.now() >= this.#probeDueAt;
  }

  /** Asks for a probe although little was sent. */
  suspect(): void {
    this.#unprobedBytes = Infinity;
  }

  /** Whether full packets fail to arrive. Keep-alives and the opening of a stream are small, and may pass where data does not. */
  async isStalled(): Promise<boolean> {
    this.#unprobedBytes = 0;
    this.#probeDueAt = Infinity;
    const hasEnded = await within(stretched(PROBE_MS), this.#probe().then(() => true, () => true));
    this.#probeDueAt = performance.now() + PROBE_GAP_MS;
    return !hasEnded;
  }

  async #probe(): Promise<void> {
    const { sendOrder, bytes } = PROBE;
    const stream = new QuicStream(await this.conn.createBidirectionalStream({ sendOrder }), this.address);
    await stream.write(new Uint8Array(1 + bytes));
    await stream.read(new Uint8Array(1));
    stream.close();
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
    if (kind === PROBE.kind) {
      await readExactly(stream, PROBE.bytes);
      return stream.close();
    }
    const refusal = judge(this.key, kind);
    await writeAll(stream, answer(refusal));
    // The member may have been removed while the answer was sent.
    if (refusal ?? judge(this.key, kind)) stream.close();
    else take(this.key, kind, stream);
  }

  #track(ends: Deno.QuicBidirectionalStream): MemberStream {
    const stream = new QuicStream(ends, this.address, (count) => this.#unprobedBytes += count);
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
  if (kind === PROBE.kind) return PROBE.sendOrder;
  return kind.startsWith("sync ") ? 0 : 1;
}
