import { FrameReader } from "../../../lib/io/frame_reader.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { c, errno, POLLIN } from "../../../os/libc/mod.ts";
import { Errno, NineError } from "../../../os/mod.ts";
import type { Answer, Line } from "../protocol/control.ts";
import type { RunOrder } from "../protocol/messages.ts";
import { encode, frameFormat, type FromProcess, type ToProcess } from "./wire.ts";

const STDIN = 0;
const STDOUT = 1;
/** A guest's calls ask whether the run was stopped. To look costs a system call, so it is done only this often. */
const LOOK_MS = 1;
const NOTHING = new Uint8Array(0);

/** The process's end of the connection, on its standard input and output. It blocks, and exits when the node has gone. */
export class SocketLine implements Line {
  readonly #frames = new FrameReader(frameFormat(() => ({ jsonBytes: Infinity, dataBytes: Infinity })));
  readonly #piece = new Uint8Array(64 * 1024);
  /** struct pollfd */
  readonly #polled = new Int32Array(2);
  #order: RunOrder | undefined;
  #answer: Extract<ToProcess, { call: number }> | undefined;
  #call = 0;
  #stopped = 0;
  #lookedAt = 0;

  nextOrder(): RunOrder {
    while (this.#order === undefined) this.#receive();
    const order = this.#order;
    this.#order = undefined;
    this.#lookedAt = performance.now();
    return order;
  }

  post(message: FromProcess): void {
    const frame = encode(message);
    for (let at = 0; at < frame.length;) {
      at += retried(() => c.write(STDOUT, frame.subarray(at), frame.length - at));
    }
    freeNow(frame);
  }

  isStopped(run: number): boolean {
    if (performance.now() - this.#lookedAt >= LOOK_MS) this.#look(0);
    return this.#stopped === run;
  }

  wait(isOver: () => boolean, msMax: () => number): void {
    while (!isOver()) this.#look(Math.max(0, Math.ceil(msMax())));
  }

  nextCall(): number {
    return this.#call = (this.#call + 1) | 0;
  }

  isAnswered(): boolean {
    return this.#answer?.call === this.#call;
  }

  take(): Answer {
    const answer = this.#answer!;
    if (answer.kind === "refusal") throw new NineError(answer.errno, answer.reason);
    return { value: answer.value, raw: answer.raw ?? NOTHING };
  }

  #look(waitMs: number): void {
    this.#polled.set([STDIN, POLLIN]);
    if (c.poll(this.#polled, 1, waitMs) > 0) this.#receive();
    this.#lookedAt = performance.now();
  }

  #receive(): void {
    const { room } = this.#frames;
    const into = room?.length ? room : this.#piece;
    const count = retried(() => c.read(STDIN, into, into.length));
    const messages = into === room ? [this.#frames.filled(count)] : this.#frames.add(into.subarray(0, count));
    for (const message of messages as Iterable<ToProcess | undefined>) {
      if (message?.kind === "run") this.#order = message;
      else if (message?.kind === "stop") this.#stopped = message.run;
      else if (message) this.#answer = message;
    }
  }
}

function retried(transfer: () => number): number {
  for (;;) {
    const count = transfer();
    if (count > 0) return count;
    if (count === 0 || errno() !== Errno.EINTR) Deno.exit(0);
  }
}
