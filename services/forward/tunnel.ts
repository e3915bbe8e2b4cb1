import { ioBuffer } from "../../lib/io/io_buffer.ts";
import {
  FRAME_HEAD_BYTES,
  frameHead,
  FrameParser,
  type ResumableStream,
} from "../../mesh/network/resumable/mod.ts";

/** A frame's number names a conversation of `/net/tcp`. */
export const TUNNEL = {
  data: 0,
  /** Asks for the conversation's socket. The answer is `credit` or `reset`. */
  open: 1,
  /** The other end may send so many bytes more. */
  credit: 2,
  /** A half-close. */
  end: 3,
  /** All bytes up to the `end` are in the socket. */
  delivered: 4,
  /** The socket broke after the bytes that were sent. */
  broken: 5,
  /** Ends it at once. */
  reset: 6,
} as const;

export interface TunnelEnd {
  takeData?(bytes: Uint8Array): void;
  takeFrame(type: number, count: number): void;
}

const READ_BYTES = 256 * 1024;
/** More than the credit of all connections. Only a member that asks and never reads gets there. */
const BUFFERED_BYTES_MAX = 256 * 1024 * 1024;

/** Many connections on one stream. */
export class Tunnel {
  readonly ends = new Map<number, TunnelEnd>();
  /** The credit that busy connections may get beyond their first. */
  spareBytes = 32 * 1024 * 1024;
  readonly #head = new Uint8Array(FRAME_HEAD_BYTES);
  readonly #waiting: (() => void)[] = [];

  constructor(readonly stream: ResumableStream) {}

  /** Resolves when the stream has ended, and all connections are reset. */
  async run(onOpen?: (number: number) => void): Promise<void> {
    const { ends, stream } = this;
    const parser = new FrameParser(
      (bytes, number) => ends.get(number)?.takeData?.(bytes),
      (type, number, count) => {
        if (type === TUNNEL.open && !ends.has(number)) onOpen?.(number);
        else ends.get(number)?.takeFrame(type, count);
      },
    );
    const bytes = ioBuffer(READ_BYTES);
    try {
      for (
        let count;
        (count = await stream.read(bytes)) !== null && stream.bufferedBytes < BUFFERED_BYTES_MAX;
      ) {
        parser.take(bytes, count);
      }
    } finally {
      stream.close();
      for (const end of ends.values()) end.takeFrame(TUNNEL.reset, 0);
    }
  }

  send(type: number, number: number, count = 0): void {
    frameHead(this.#head, 0, type, number, count);
    this.stream.push(this.#head);
  }

  /** Connections with bulk take turns, so that little waits in the stream ahead of a keystroke. */
  waitForTurn(resume: () => void): void {
    if (this.#waiting.push(resume) === 1) void this.#giveTurns();
  }

  async #giveTurns(): Promise<void> {
    for (;;) {
      await this.stream.room();
      const resume = this.#waiting.shift()!;
      if (this.#waiting.length === 0) return resume();
      resume();
      await new Promise((next) => setImmediate(next));
    }
  }
}
