/** A frame is a head of fixed length, and a payload whose length the head tells. `head` is a view that dies with the call. */
export interface FrameFormat<Frame> {
  readonly headBytes: number;
  /** Throws for a head that is not allowed. Nothing has been allocated for the payload by then. */
  payloadBytes(head: DataView): number;
  /** The payload has a buffer of its own. */
  frame(head: DataView, payload: Uint8Array<ArrayBuffer>): Frame;
}

/** Assembles frames from the pieces of a stream. It copies each byte at most once, and keeps none of the pieces. */
export class FrameReader<Frame> {
  readonly #format: FrameFormat<Frame>;
  readonly #head: Uint8Array;
  readonly #view: DataView;
  /** Undefined until the head is complete. */
  #payload: Uint8Array<ArrayBuffer> | undefined;
  /** Bytes that have arrived of the head, and then of the payload. */
  #filled = 0;

  constructor(format: FrameFormat<Frame>) {
    this.#format = format;
    this.#head = new Uint8Array(format.headBytes);
    this.#view = new DataView(this.#head.buffer);
  }

  /** The frames that these bytes complete. Take all of them. After a bad head it throws for all further bytes. */
  *add(bytes: Uint8Array): Generator<Frame> {
    for (let at = 0; at < bytes.byteLength;) {
      const into = this.#payload ?? this.#head;
      const piece = bytes.subarray(at, at + into.byteLength - this.#filled);
      into.set(piece, this.#filled);
      at += piece.byteLength;
      const frame = this.filled(piece.byteLength);
      if (frame !== undefined) yield frame;
    }
  }

  /** The missing part of the current payload. To save the copy, read into it and call `filled`. */
  get room(): Uint8Array | undefined {
    return this.#payload?.subarray(this.#filled);
  }

  /** `count` bytes were read into `room`. Returns the frame if they complete it. */
  filled(count: number): Frame | undefined {
    this.#filled += count;
    if (this.#payload === undefined) {
      if (this.#filled < this.#head.byteLength) return undefined;
      this.#payload = new Uint8Array(this.#format.payloadBytes(this.#view));
      this.#filled = 0;
    }
    const payload = this.#payload;
    if (this.#filled < payload.byteLength) return undefined;
    this.#payload = undefined;
    this.#filled = 0;
    return this.#format.frame(this.#view, payload);
  }
}
