import type { Duplex } from "../../9p/mod.ts";
import { type FrameFormat, FrameReader } from "../../lib/io/frame_reader.ts";
import { NineError } from "../../os/mod.ts";

const JSON_BYTES_MAX = 1024 * 1024;
/** The limit of the bytes that go along with one message. */
export const DATA_BYTES_MAX = 4 * 1024 * 1024;
const HEAD_BYTES = 8;

export interface Received<In> {
  readonly message: In;
  /** The receiver may keep it. */
  readonly data: Uint8Array;
}

/** Messages in both directions, each in a frame: `jsonBytes[4] dataBytes[4] json[jsonBytes] data[dataBytes]`. */
export class ControlChannel<In, Out> {
  readonly #duplex: Duplex;
  readonly #parse: (json: unknown) => In;
  #sent: Promise<void> = Promise.resolve();

  /** `parse` checks what arrives, and throws for a message that is not allowed. */
  constructor(duplex: Duplex, parse: (json: unknown) => In) {
    this.#duplex = duplex;
    this.#parse = parse;
  }

  /** Resolves when the message has left, or the other process has gone. Throws EMSGSIZE at once for one that is too large. */
  send(message: Out, data: Uint8Array = new Uint8Array()): Promise<void> {
    const json = new TextEncoder().encode(JSON.stringify(message));
    const frame = new Uint8Array(HEAD_BYTES + checkedBytes(json.byteLength, data.byteLength));
    const head = new DataView(frame.buffer);
    head.setUint32(0, json.byteLength, true);
    head.setUint32(4, data.byteLength, true);
    frame.set(json, HEAD_BYTES);
    frame.set(data, HEAD_BYTES + json.byteLength);
    return this.#sent = this.#sent.then(async () => {
      for (let at = 0; at < frame.byteLength;) at += await this.#duplex.write(frame.subarray(at));
    }).catch(() => {});
  }

  /** Ends when the other process has gone. Throws for a frame that is too large, or a message that is not allowed. */
  async *messages(): AsyncGenerator<Received<In>, undefined> {
    const frames = new FrameReader(FORMAT);
    const piece = new Uint8Array(16 * 1024);
    for (let count; (count = await this.#duplex.read(piece).catch(() => null)) !== null;) {
      for (const { message, data } of frames.add(piece.subarray(0, count))) {
        yield { message: this.#parse(message), data };
      }
    }
  }

  close(): void {
    this.#duplex.close();
  }
}

const FORMAT: FrameFormat<Received<unknown>> = {
  headBytes: HEAD_BYTES,
  payloadBytes: (head) => checkedBytes(head.getUint32(0, true), head.getUint32(4, true)),
  frame(head, payload) {
    const jsonBytes = head.getUint32(0, true);
    const message = JSON.parse(new TextDecoder().decode(payload.subarray(0, jsonBytes)));
    return { message, data: payload.subarray(jsonBytes) };
  },
};

function checkedBytes(jsonBytes: number, dataBytes: number): number {
  if (jsonBytes <= JSON_BYTES_MAX && dataBytes <= DATA_BYTES_MAX) return jsonBytes + dataBytes;
  throw new NineError(
    "EMSGSIZE",
    `A control message has ${jsonBytes} bytes of JSON and ${dataBytes} of data; ` +
      `the limits are ${JSON_BYTES_MAX} and ${DATA_BYTES_MAX}`,
  );
}
