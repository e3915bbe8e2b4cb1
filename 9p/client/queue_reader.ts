import { NineError } from "../../os/mod.ts";
import { O } from "../qid.ts";
import type { Tree } from "./tree.ts";
import { readMessage } from "./reading.ts";

/** A message that no other reader gets, until it is acknowledged or released. Disposing of it releases it. */
export interface QueueMessage extends AsyncDisposable {
  readonly bytes: Uint8Array;
  /** The bytes as UTF-8. */
  readonly text: string;
  /** Deletes the message from its queue. If this throws, the message may be delivered again. */
  ack(): Promise<void>;
  /** Gives the message back, which counts as a failed delivery. Does nothing after `ack`. */
  release(): Promise<void>;
}

/**
 * Receives messages from a queue of the server `queue`. A message stays there until you acknowledge it, so an exception,
 * a time-out or a crash of your program loses none. You can hold several messages at once.
 *
 * @example Handle one job, waiting at most five seconds for it
 * ```ts
 * import { QueueReader, type Tree } from "lux9/9p";
 *
 * export async function work(tree: Tree, handle: (job: string) => Promise<void>): Promise<void> {
 *   const jobs = new QueueReader(tree, "/queue/jobs");
 *   await using job = await jobs.receive(AbortSignal.timeout(5000));
 *   await handle(job.text); // If this throws, the job returns to the queue.
 *   await job.ack();
 * }
 * ```
 */
export class QueueReader {
  readonly #tree: Tree;
  readonly #path: string;

  /** `path` is the queue's folder in `tree`, such as `/queue/jobs` or `/n/alpha/queue/jobs`. */
  constructor(tree: Tree, path: string) {
    this.#tree = tree;
    this.#path = path;
  }

  /** Waits for the next message. If `signal` aborts first, it throws the signal's reason and takes none. */
  async receive(signal?: AbortSignal): Promise<QueueMessage> {
    const file = await this.#tree.open(`${this.#path}/next`, O.RDONLY, signal);
    const bytes = await readMessage(file, 0, signal).catch((thrown) => {
      file.letGo();
      throw thrown;
    });
    let acknowledging: Promise<void> | undefined;
    let isReleased = false;

    async function acknowledge(): Promise<void> {
      if (isReleased) {
        throw new NineError("EBADF", "The message was released: receive it again to acknowledge it");
      }
      await file.readBytes(bytes.length, 1).finally(() => file.letGo());
    }

    async function release(): Promise<void> {
      isReleased = true;
      await (acknowledging ? Promise.allSettled([acknowledging]) : file.close());
    }

    return {
      bytes,
      text: new TextDecoder().decode(bytes),
      ack: () => acknowledging ??= acknowledge(),
      release,
      [Symbol.asyncDispose]: release,
    };
  }
}
