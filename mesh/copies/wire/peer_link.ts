import { type Duplex, NineError } from "../../../9p/mod.ts";
import { FrameReader } from "../../../lib/frame_reader.ts";
import { jsonPayload, packHead, packPeerFrame, PEER_FRAMES, type PeerFrame } from "./peer_frames.ts";

const READ_BYTES = 256 * 1024;
/** Whoever takes nothing of what is written to it for so long is let go. */
const WRITE_MS = 60_000;

/** A longer payload is written without being copied behind its head. */
const COPIED_BYTES = 16 * 1024;
/** A frame of more bytes is written piece by piece where there is a limit. */
const PACED_BYTES = 64 * 1024;

/** Frames over a stream to a peer. */
export class PeerLink {
  readonly #stream: Duplex;
  #writing: Promise<void> = Promise.resolve();
  #isClosed = false;
  readonly #bytesPerSecond: () => number | undefined;
  /** Until then nothing is written, so that it is no more. */
  #pacedMs = 0;

  constructor(stream: Duplex, bytesPerSecond: () => number | undefined = () => undefined) {
    this.#stream = stream;
    this.#bytesPerSecond = bytesPerSecond;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The frames that come, until the stream ends or is closed here. EINVAL for what is none. Whoever takes them slowly lets the peer wait. */
  async *frames(): AsyncGenerator<PeerFrame> {
    const reader = new FrameReader(PEER_FRAMES);
    const buffer = new Uint8Array(READ_BYTES);
    for (;;) {
      let count: number | null;
      let into: Uint8Array;
      try {
        into = reader.room ?? buffer;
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

  /** Resolves when the stream has taken it, after all that was sent before. EPIPE once it is closed. */
  send(frame: PeerFrame): Promise<void> {
    const sent = this.#writing.then(async () => {
      if (frame.payload.byteLength <= COPIED_BYTES) return await this.#write(packPeerFrame(frame));
      await this.#write(packHead(frame));
      await this.#write(frame.payload);
    });
    this.#writing = sent.catch(() => {});
    return sent;
  }

  sendJson(kind: number, channel: number, value: unknown): Promise<void> {
    return this.send({ kind, channel, payload: jsonPayload(value) });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      this.#stream.close();
    } catch {
      // The other side was first.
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

  async #writeSome(bytes: Uint8Array): Promise<number> {
    const timer = setTimeout(() => this.close(), WRITE_MS);
    try {
      return await this.#stream.write(bytes);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Short messages between two others need not wait: they count with the next long one. */
  async #pace(bytes: number): Promise<void> {
    const bytesPerSecond = this.#bytesPerSecond();
    if (bytesPerSecond === undefined) return;
    const nowMs = performance.now();
    this.#pacedMs = Math.max(this.#pacedMs, nowMs) + bytes / bytesPerSecond * 1000;
    if (this.#pacedMs > nowMs + 20) await new Promise((done) => setTimeout(done, this.#pacedMs - nowMs));
  }
}
