import { onAbort } from "../../lib/async/or_aborted.ts";
import { FrameReader as AnyFrameReader } from "../../lib/io/frame_reader.ts";
import { NineError } from "../../os/mod.ts";

export const FRAME = {
  /** A message between the two replicas. */
  message: 1,
  /** JSON control data for or from the transport: the request, the progress, and the outcome. */
  word: 2,
} as const;

/** `length[4] kind[1]`, little-endian. `length` counts only the payload. */
const HEAD_BYTES = 5;
const FRAME_BYTES_MAX = 4 * 1024 * 1024;
/** Backpressure: the writer waits while the Worker has more unprocessed bytes than this. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024;

export interface Frame {
  readonly kind: number;
  readonly payload: Uint8Array;
}

export function packFrame({ kind, payload }: Frame): Uint8Array {
  const bytes = new Uint8Array(HEAD_BYTES + payload.byteLength);
  new DataView(bytes.buffer).setUint32(0, payload.byteLength, true);
  bytes[4] = kind;
  bytes.set(payload, HEAD_BYTES);
  return bytes;
}

/** Assembles the frames of an exchange. Throws EINVAL for an unknown kind or too long a payload. */
export class FrameReader extends AnyFrameReader<Frame> {
  constructor() {
    super({
      headBytes: HEAD_BYTES,
      payloadBytes(head) {
        const length = head.getUint32(0, true);
        const kind = head.getUint8(4);
        if (length <= FRAME_BYTES_MAX && (kind === FRAME.message || kind === FRAME.word)) return length;
        throw new NineError(
          "EINVAL",
          `A frame of ${length} bytes of kind ${kind} came; the limit is ${FRAME_BYTES_MAX} bytes of kinds 1 and 2`,
        );
      },
      frame: (head, payload) => ({ kind: head.getUint8(4), payload }),
    });
  }
}

export interface ExchangePortOptions {
  /** Passes a frame to the Worker. */
  post(frame: Frame): void;
  /** Tells the Worker how many bytes of its frames were read. */
  onRead(bytes: number): void;
  /** Tells the Worker that the reader has gone. */
  onClose(): void;
}

/** The main isolate's end of an exchange between the state Worker and another replica, as a byte stream. */
export class ExchangePort {
  readonly #reader = new FrameReader();
  /** Frames that wait to be read. */
  readonly #out: Frame[] = [];
  /** The rest of a partly read frame, and that frame's whole length. */
  #rest: Uint8Array | undefined;
  #whole = 0;
  #wake: (() => void) | undefined;
  #isEnded = false;
  #failure: NineError | undefined;
  /** Bytes that the Worker has not processed yet. */
  #untaken = 0;
  #room: PromiseWithResolvers<void> | undefined;

  constructor(readonly options: ExchangePortOptions) {}

  /** Resolves when there is room for more. Throws EPIPE after the exchange has ended. */
  write(bytes: Uint8Array): void | Promise<void> {
    return this.give(this.#reader.add(bytes));
  }

  /** Like `write`. Takes over the buffers of the payloads. */
  give(frames: Iterable<Frame>): void | Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isEnded) throw new NineError("EPIPE", "The exchange has ended: open a new one");
    for (const frame of frames) {
      this.#untaken += frame.payload.byteLength;
      this.options.post(frame);
    }
    if (this.#untaken <= WAITING_BYTES_MAX) return;
    this.#room ??= Promise.withResolvers();
    return this.#room.promise;
  }

  /** Reads at most `max` bytes. Empty at the end of the stream. */
  read(max: number, signal: AbortSignal): Uint8Array | Promise<Uint8Array> {
    const next = this.#take(max);
    if (next !== undefined) return next;
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#isEnded) return new Uint8Array();
    return this.#news(signal).then(() => this.read(max, signal));
  }

  /** Reads a whole frame instead of bytes. Undefined at the end of the stream. */
  async next(signal: AbortSignal): Promise<Frame | undefined> {
    for (;;) {
      const frame = this.#out.shift();
      if (frame !== undefined) {
        this.options.onRead(frame.payload.byteLength);
        return frame;
      }
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#isEnded) return undefined;
      await this.#news(signal);
    }
  }

  close(): void {
    this.end();
    this.options.onClose();
  }

  /** Queues a frame from the Worker. */
  push(frame: Frame): void {
    if (this.#isEnded) return;
    this.#out.push(frame);
    this.#wake?.();
  }

  /** Called when the Worker has processed this many more bytes. */
  took(bytes: number): void {
    this.#untaken -= bytes;
    if (this.#untaken > WAITING_BYTES_MAX / 2) return;
    this.#room?.resolve();
    this.#room = undefined;
  }

  /** Ends the stream. Queued frames can still be read. After them, a read throws `failure` if it is given. */
  end(failure?: NineError): void {
    this.#isEnded = true;
    this.#failure ??= failure;
    this.#room?.resolve();
    this.#wake?.();
  }

  #take(max: number): Uint8Array | undefined {
    if (this.#rest === undefined) {
      const frame = this.#out.shift();
      if (frame === undefined) return undefined;
      this.#rest = packFrame(frame);
      this.#whole = this.#rest.byteLength;
    }
    const first = this.#rest;
    if (first.byteLength <= max) {
      this.options.onRead(this.#whole - HEAD_BYTES);
      this.#rest = undefined;
      return first;
    }
    this.#rest = first.subarray(max);
    return first.subarray(0, max);
  }

  async #news(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    using _listener = onAbort(signal, resolve);
    await promise;
    this.#wake = undefined;
    signal.throwIfAborted();
  }
}

/** The failure of an exchange that the volume has ended for a reason of its own. */
export const LEFT_EXCHANGE = "This copy left the exchange: try again";
