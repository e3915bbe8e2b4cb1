import { Buffer } from "node:buffer";
import { createCipheriv, createHash } from "node:crypto";

/** All choices of a run come from its seed. */
export class Random {
  readonly #stream: ReturnType<typeof createCipheriv>;

  constructor(seed: number) {
    const key = createHash("sha256").update(String(seed)).digest();
    this.#stream = createCipheriv("aes-256-ctr", key, Buffer.alloc(16));
  }

  bytes(count: number): Buffer {
    return this.#stream.update(Buffer.alloc(count));
  }

  below(limit: number): number {
    return this.bytes(16).readUInt32LE() % limit;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)];
  }

  /** Returns a function that draws choices like cards: each comes once before any comes again. */
  deck<T>(choices: readonly T[]): () => T {
    let cards: T[] = [];
    return () => {
      if (cards.length === 0) cards = [...choices];
      return cards.splice(this.below(cards.length), 1)[0];
    };
  }
}
