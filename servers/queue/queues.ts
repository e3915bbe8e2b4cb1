import { NineError } from "lux9";
import type { NewMessage, Queue, Store } from "./store.ts";

/** Less than programs write at once when they copy a file, so that a larger file is refused and not split. */
const MESSAGE_BYTES_MAX = 64 * 1024;

export interface Message {
  readonly id: number;
  readonly body: Uint8Array;
}

export interface Status {
  readonly name: string;
  readonly ready: number;
  readonly held: number;
  readonly dead: number;
  readonly bytes: number;
  /** Reads that wait for a message. */
  readonly waiting: number;
}

export interface Waiter {
  deliver(message: Message): void;
  fail(reason: unknown): void;
}

interface Readers {
  /** Messages that were delivered, and are neither acknowledged nor given back. */
  readonly held: Set<number>;
  /** The longest waiting comes first. */
  readonly waiters: Set<Waiter>;
}

/** Hands each stored message to one reader at a time. */
export class Queues {
  readonly #readers = new Map<number, Readers>();
  #sending: (NewMessage & PromiseWithResolvers<void>)[] = [];

  constructor(readonly store: Store) {}

  /** Resolves when the message is on the disk. Messages that arrive together share one fsync. */
  send({ queue, priority, body }: NewMessage): Promise<void> {
    if (body.length > MESSAGE_BYTES_MAX) {
      throw new NineError("EMSGSIZE", `A message of ${body.length} bytes; the limit is ${MESSAGE_BYTES_MAX}`);
    }
    const sent = { queue, priority, body: body.slice(), ...Promise.withResolvers<void>() };
    if (this.#sending.push(sent) === 1) queueMicrotask(() => this.#storeSent());
    return sent.promise;
  }

  /** The next message that no reader holds. The caller holds it from now on. */
  take(queue: number): Message | undefined {
    const { held } = this.#of(queue);
    const id = this.store.first(queue, held.size + 1).find((id) => !held.has(id));
    if (id === undefined) return undefined;
    const body = this.store.body(id);
    held.add(id);
    return { id, body };
  }

  /** Holds a message that was delivered before a swap. */
  hold(queue: number, id: number): void {
    this.#of(queue).held.add(id);
  }

  /** Calls the waiter once, unless the returned function is called first. */
  wait(queue: number, waiter: Waiter): () => void {
    const { waiters } = this.#of(queue);
    waiters.add(waiter);
    return () => waiters.delete(waiter);
  }

  acknowledge(queue: number, id: number): void {
    this.store.delete(id);
    this.#readers.get(queue)?.held.delete(id);
  }

  /** The message is delivered again in its old place, unless that was its last attempt. */
  giveBack(queue: number, id: number, isAttempt: boolean): void {
    try {
      if (isAttempt) this.store.countAttempt(id);
    } finally {
      this.#readers.get(queue)?.held.delete(id);
      this.#wake(queue);
    }
  }

  retryDead(queue: number): void {
    this.store.retryDead(queue);
    this.#wake(queue);
  }

  purge(queue: number): void {
    this.store.purge(queue);
    this.#readers.get(queue)?.held.clear();
  }

  remove(queue: number): void {
    this.store.remove(queue);
    const removed = new NineError("ENOENT", "The queue was removed");
    for (const waiter of this.#readers.get(queue)?.waiters ?? []) waiter.fail(removed);
    this.#readers.delete(queue);
  }

  status({ id, name, messages, bytes }: Queue): Status {
    const { held, waiters } = this.#of(id);
    const dead = this.store.deadCount(id);
    return {
      name,
      ready: Math.max(0, messages - held.size - dead),
      held: held.size,
      dead,
      bytes,
      waiting: waiters.size,
    };
  }

  #storeSent(): void {
    const batch = this.#sending;
    this.#sending = [];
    try {
      this.store.add(batch).forEach((refusal, i) => refusal ? batch[i].reject(refusal) : batch[i].resolve());
    } catch (thrown) {
      for (const { reject } of batch) reject(thrown);
    }
    for (const queue of new Set(batch.map(({ queue }) => queue))) this.#wake(queue);
  }

  #wake(queue: number): void {
    const waiters = this.#readers.get(queue)?.waiters;
    for (const waiter of waiters ?? []) {
      try {
        const message = this.take(queue);
        if (!message) return;
        waiter.deliver(message);
      } catch (thrown) {
        waiter.fail(thrown);
      }
      waiters!.delete(waiter);
    }
  }

  /** ENOENT for a queue that was removed. */
  #of(queue: number): Readers {
    let readers = this.#readers.get(queue);
    if (!readers) {
      this.#readers.set(this.store.queue(queue).id, readers = { held: new Set(), waiters: new Set() });
    }
    return readers;
  }
}
