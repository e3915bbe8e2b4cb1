/** A frame begins with `type[1] number[6] count[4]`, little-endian. The type 0 is data: `count` bytes follow. */
export const FRAME_HEAD_BYTES = 11;

/** Writes a head, and returns its end. */
export function frameHead(into: Uint8Array, at: number, type: number, number = 0, count = 0): number {
  into[at] = type;
  for (let i = 1; i < 7; i++, number = Math.floor(number / 256)) into[at + i] = number % 256;
  for (let i = 7; i < FRAME_HEAD_BYTES; i++, count >>>= 8) into[at + i] = count;
  return at + FRAME_HEAD_BYTES;
}

/** Passes data on as it comes, so that no frame is ever buffered. */
export class FrameParser {
  readonly #head = new Uint8Array(FRAME_HEAD_BYTES);
  #headBytes = 0;
  #number = 0;
  #dataLeft = 0;

  constructor(
    readonly onData: (bytes: Uint8Array, number: number) => void,
    readonly onFrame: (type: number, number: number, count: number) => void,
  ) {}

  take(bytes: Uint8Array, length: number): void {
    for (let at = 0; at < length;) {
      if (this.#dataLeft > 0) {
        const count = Math.min(this.#dataLeft, length - at);
        this.#dataLeft -= count;
        this.onData(bytes.subarray(at, at += count), this.#number);
        continue;
      }
      this.#head[this.#headBytes++] = bytes[at++];
      if (this.#headBytes < FRAME_HEAD_BYTES) continue;
      this.#headBytes = 0;
      this.#number = this.#field(1, 7);
      const count = this.#field(7, FRAME_HEAD_BYTES);
      if (this.#head[0] === 0) this.#dataLeft = count;
      else this.onFrame(this.#head[0], this.#number, count);
    }
  }

  #field(start: number, end: number): number {
    let value = 0;
    for (let i = end - 1; i >= start; i--) value = value * 256 + this.#head[i];
    return value;
  }
}
