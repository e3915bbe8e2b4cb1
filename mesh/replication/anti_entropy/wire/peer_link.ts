import { type Duplex, NineError } from "../../../../9p/mod.ts";
import { FrameReader } from "../../../../lib/io/frame_reader.ts";
import { Serial } from "../../../../lib/async/serial.ts";
import { pause } from "../../../../lib/async/pause.ts";
import { jsonBytes } from "../../../../lib/json.ts";
import { packHead, packPeerFrame, PEER_FRAMES, type PeerFrame } from "./peer_frames.ts";

const READ_BYTES = 256 * 1024;
/** The link is closed if the peer accepts no bytes for this long. */
const WRITE_MS = 60_000;
const SHARED_TIMER_MS = 100;

/** A longer payload is written separately, to avoid copying it behind its header. */
const COPIED_BYTES = 16 * 1024;
/** Under a bandwidth limit, frames are written in pieces of this size. */
const PACED_BYTES = 64 * 1024;

/** Sends and receives frames over a stream to a peer, within a bandwidth limit. */
export class PeerLink {
  readonly #stream: Duplex;
  readonly #writing = new Serial();
  #isClosed = false;
  readonly #bytesPerSecond: () => number | undefined;
  /** The time at which the bytes written so far are within the limit. */
  #pacedMs = 0;

  constructor(stream: Duplex, bytesPerSecond: () => number | undefined = () => undefined) {
    this.#stream = stream;
    this.#bytesPerSecond = bytesPerSecond;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Yields frames until the stream ends or is closed. Throws EINVAL for an invalid one. A slow consumer slows the peer. */
  async *frames(): AsyncGenerator<PeerFrame> {
    const reader = new FrameReader(PEER_FRAMES);
    const buffer = new Uint8Array(READ_BYTES);
    for (;;) {
      let count: number | null;
      const into = reader.room ?? buffer;
      try {
        count = await this.#stream.read(into);
      } catch (thrown) {
        if (this.#isClosed) return;
        throw thrown;
      }
      if (count === null || this.#isClosed) return;
      if (into === buffer) {
        yield* reader.add(buffer.subarray(0, count));
        continue;
      }
      const frame = reader.filled(count);
      if (frame !== undefined) yield frame;
    }
  }

  /** Sends frames in order. Resolves when the stream has accepted this one; rejects with EPIPE once the link is closed. */
  send(frame: PeerFrame): Promise<void> {
    return this.#writing.run(async () => {
      if (frame.payload.byteLength <= COPIED_BYTES) return await this.#write(packPeerFrame(frame));
      await this.#write(packHead(frame));
      await this.#write(frame.payload);
    });
  }

  sendJson(kind: number, channel: number, value: unknown): Promise<void> {
    return this.send({ kind, channel, payload: jsonBytes(value) });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      this.#stream.close();
    } catch {
      // The peer closed it first.
    }
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (this.#isClosed) throw new NineError("EPIPE", "The connection to the peer is closed");
    const most = this.#bytesPerSecond() !== undefined ? PACED_BYTES : bytes.byteLength;
    for (let done = 0; done < bytes.byteLength;) {
      const count = await this.#writeSome(bytes.subarray(done, done + most));
      done += count;
      await this.#pace(count);
    }
  }

  /** TLS accepts 64 KiB in a call, and a timer for each would be costly, so calls that follow quickly share one. */
  async #writeSome(bytes: Uint8Array): Promise<number> {
    using _timer = setTimeout(() => this.close(), WRITE_MS);
    const untilMs = performance.now() + SHARED_TIMER_MS;
    let count = 0;
    do {
      count += await this.#stream.write(bytes.subarray(count));
    } while (count < bytes.byteLength && performance.now() < untilMs);
    return count;
  }

  /** Delays of up to 20 ms are not slept but carried over, so short messages do not wait. */
  async #pace(bytes: number): Promise<void> {
    const bytesPerSecond = this.#bytesPerSecond();
    if (bytesPerSecond === undefined) return;
    const nowMs = performance.now();
    this.#pacedMs = Math.max(this.#pacedMs, nowMs) + bytes / bytesPerSecond * 1000;
    if (this.#pacedMs > nowMs + 20) await pause(this.#pacedMs - nowMs);
  }
}
