import type { Message, MessageName, RName, TName } from "../wire/messages.ts";

/** The reply that a request gets when it succeeds. */
export type ReplyOf<K extends TName> = K extends `T${infer Rest}` ? Extract<`R${Rest}`, RName> : never;

/** A request in flight, with its callbacks. */
export interface Waiting {
  readonly expected: MessageName;
  /** Counts the requests of the session. */
  readonly number: number;
  /** Takes what it needs out of the reply at once: byte fields of it die when this function returns. */
  readonly take: (reply: Message) => void;
  readonly fail: (reason: unknown) => void;
  readonly signal: AbortSignal | undefined;
  /** The sent message, until nobody waits any more. */
  body: object | undefined;
  /** Set once a Tflush was sent for it: the reason for its caller, and what ends the waiting for its Rflush. */
  cancelled:
    | { readonly reason: unknown; readonly timer: ReturnType<typeof setTimeout> | undefined }
    | undefined;
  /** The reply came, though a Tflush is out: the tag stays taken until its Rflush. */
  answered: boolean;
  /** Set when the request is abandoned. Resolves when the reply or the Rflush comes. */
  owed: Owed | undefined;
  /** Stops listening to the caller's signal. */
  readonly unlisten: () => void;
}

/** The outstanding reply or Rflush of an abandoned request. */
export interface Owed extends PromiseWithResolvers<void> {
  /** The fids that the request is about. */
  readonly fids: readonly number[];
  /** The page that went with it. */
  readonly page: number | undefined;
  /** The bytes of a read that was answered after all. Those in a page are not kept. */
  data?: Uint8Array | "lost";
}

/** Requests have the tags below this, and the Tflush for tag t has the tag FLUSH_TAG + t, so that it always finds one. */
export const FLUSH_TAG = 0x7fff;
/** Of no request and no Tflush for one. */
export const PING_TAG = 0xfffe;

/** The tags of one session and who waits for each. A tag is given again only when its request is over. */
export class Requests {
  readonly #byTag: (Waiting | undefined)[] = [];
  readonly #free: number[] = [];
  #queue: (() => void)[] = [];
  #count = 0;

  /** Requests that are under way. */
  get size(): number {
    return this.#count;
  }

  /** All tags are taken: `freed` tells when one is not. */
  get isFull(): boolean {
    return this.#count >= FLUSH_TAG;
  }

  /** The data of requests that have no answer yet. */
  dataBytes(): number {
    let bytes = 0;
    for (const waiting of this.#byTag) {
      const { data } = (waiting?.body ?? {}) as { data?: unknown };
      if (data instanceof Uint8Array) bytes += data.byteLength;
    }
    return bytes;
  }

  /** Takes a tag, while not `isFull`. */
  add(waiting: Waiting): number {
    const tag = this.#free.pop() ?? this.#byTag.length;
    this.#byTag[tag] = waiting;
    this.#count++;
    return tag;
  }

  /** The requests that are under way, with their tags. */
  all(): [number, Waiting][] {
    return this.#byTag.flatMap((waiting, tag) => waiting ? [[tag, waiting]] : []);
  }

  get(tag: number): Waiting | undefined {
    return this.#byTag[tag];
  }

  remove(tag: number): void {
    this.#byTag[tag] = undefined;
    this.#free.push(tag);
    this.#count--;
    this.#queue.shift()?.();
  }

  /** Resolves when a tag may be free. */
  freed(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const wake = () => {
        signal?.removeEventListener("abort", abort);
        resolve();
      };
      const abort = () => {
        // An aborted waiter must not consume the wake-up of the next.
        this.#queue = this.#queue.filter((one) => one !== wake);
        reject(signal!.reason);
      };
      signal?.addEventListener("abort", abort, { once: true });
      this.#queue.push(wake);
    });
  }

  /** Ends all of them, those that wait for a tag too. */
  clear(): Waiting[] {
    const all = this.#byTag.filter((waiting) => waiting !== undefined);
    this.#byTag.length = this.#free.length = this.#count = 0;
    const queue = this.#queue;
    this.#queue = [];
    for (const wake of queue) wake();
    return all;
  }
}
