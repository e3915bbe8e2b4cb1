import type { Gossip, Topic } from "./types.ts";

/** Subscriptions that outlast the network that carries them: it is closed for a pause, or a new configuration. */
export class Topics implements Gossip {
  readonly #topics = new Map<string, { readonly topic: Topic; unsubscribe?(): void }>();
  #carrier: Gossip | undefined;

  /** Moves the subscriptions to a new network. Those of a closed one have ended with it. */
  attach(carrier: Gossip | undefined): void {
    this.#carrier = carrier;
    for (const [name, entry] of this.#topics) entry.unsubscribe = carrier?.subscribe(name, entry.topic);
  }

  subscribe(name: string, topic: Topic): () => void {
    const entry = { topic, unsubscribe: this.#carrier?.subscribe(name, topic) };
    this.#topics.set(name, entry);
    return () => {
      if (this.#topics.get(name) !== entry) return;
      this.#topics.delete(name);
      entry.unsubscribe?.();
    };
  }

  publish(name: string, bytes: Uint8Array): void {
    this.#carrier?.publish(name, bytes);
  }
}
