import { type MaybePromise, NineError } from "lux9";
import type { Message, Queues } from "./queues.ts";

/** `receive` waits for ever, `drain` ends when no message is ready, and `next` ends after one. */
export type ReaderKind = "receive" | "drain" | "next";

export interface Position {
  /** The offset of the first byte that is not acknowledged. */
  readonly start: number;
  /** The message at that offset. */
  readonly held?: Message;
}

const NEWLINE = 0x0a;
const END = new Uint8Array();

/**
 * An open file whose contents are messages, one after the other. A read at the end of a message acknowledges it.
 *
 * Closing cannot be the acknowledgement, since the kernel also closes the files of a killed process. And reads go by
 * their offsets, so a message is still there for a read that was flushed, or for a shell that seeks back to a newline.
 */
export class Reader {
  position: Position = { start: 0 };
  #isWaiting = false;

  constructor(readonly queues: Queues, readonly queue: number, readonly kind: ReaderKind) {}

  /** The rest of the message at `offset`. */
  read(offset: number, signal: AbortSignal): MaybePromise<Uint8Array> {
    const { start, held } = this.position;
    const end = start + (held?.body.length ?? 0);
    if (offset < start || offset > end) {
      throw new NineError(
        "ESPIPE",
        `A read at offset ${offset}; messages are read in order, from ${start} to ${end}`,
      );
    }
    if (held && offset < end) return held.body.subarray(offset - start);
    if (this.#isWaiting) {
      throw new NineError("EBUSY", "A read of this open file is waiting: open it once more");
    }
    if (held) {
      this.queues.acknowledge(this.queue, held.id);
      this.position = { start: end };
    }
    if (this.kind === "next" && end > 0) return END;
    const message = this.queues.take(this.queue);
    if (message) return this.#hold(message);
    return this.kind === "drain" ? END : this.#wait(signal);
  }

  /** Continues where a reader of the server's previous version was. */
  restore(position: Position): void {
    this.position = position;
    if (position.held) this.queues.hold(this.queue, position.held.id);
  }

  /** `isAttempt` is false if the reader is not to blame, as when the server stops. */
  close(isAttempt: boolean): void {
    const { held } = this.position;
    if (held) this.queues.giveBack(this.queue, held.id, isAttempt);
  }

  #wait(signal: AbortSignal): Promise<Uint8Array> {
    signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const end = () => {
      this.#isWaiting = false;
      stopWaiting();
      signal.removeEventListener("abort", fail);
    };
    const fail = (reason: unknown) => {
      end();
      reject(signal.aborted ? signal.reason : reason);
    };
    const deliver = (message: Message) => {
      end();
      resolve(this.#hold(message));
    };
    const stopWaiting = this.queues.wait(this.queue, { deliver, fail });
    this.#isWaiting = true;
    signal.addEventListener("abort", fail);
    return promise;
  }

  #hold({ id, body }: Message): Uint8Array {
    // A shell's read would go on to look for the newline, and so acknowledge a message before it is handled.
    if (this.kind !== "next" && body.at(-1) !== NEWLINE) {
      const line = new Uint8Array(body.length + 1).fill(NEWLINE);
      line.set(body);
      body = line;
    }
    this.position = { start: this.position.start, held: { id, body } };
    return body;
  }
}
