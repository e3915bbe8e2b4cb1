import type { SignedRecord } from "../record/mod.ts";
import { type Author, compareBytes } from "../tree/mod.ts";
import { type Probe, SAMPLES_MAX } from "./protocol/messages.ts";

type HashOf = (author: Author, number: number) => Uint8Array | undefined;

/**
 * Finds the first record at which two chains of one author differ. Each side sends sample hashes from the
 * range between the last known match and the first known difference, which narrows that range.
 */
export class ForkSearch {
  readonly author: Author;
  readonly #hashOf: HashOf;
  /** The last record known to match on both sides. */
  #same = 0;
  /** The first record known to differ. */
  #differs: number;
  /** The peer's hash of that record. */
  #theirs: Uint8Array | undefined;

  constructor(author: Author, differs: number, hashOf: HashOf) {
    this.author = author;
    this.#differs = differs;
    this.#hashOf = hashOf;
  }

  /** The first record that differs. Unless `isExact`, the fork may be earlier. */
  get number(): number {
    return this.#differs;
  }

  /**
   * Which chain has the lower hash at the fork; undefined while that is unknown. This is a total order, so
   * all replicas agree on it however many chains there are.
   */
  get lower(): "mine" | "theirs" | undefined {
    const own = this.#hashOf(this.author, this.#differs);
    if (!own || !this.#theirs || !this.isExact) return undefined;
    return compareBytes(own, this.#theirs) < 0 ? "mine" : "theirs";
  }

  get isExact(): boolean {
    return this.#differs === this.#same + 1;
  }

  /** Compares the peer's samples with the local hashes. Returns whether the range shrank. */
  narrow({ samples }: Probe): boolean {
    const before = this.#differs - this.#same;
    for (const { number, hash } of samples) {
      if (number <= this.#same || number > this.#differs) continue;
      const own = this.#hashOf(this.author, number);
      if (!own) continue;
      if (compareBytes(own, hash) !== 0) {
        this.#differs = number;
        this.#theirs = hash;
      } else if (number < this.#differs) this.#same = number;
    }
    return this.#differs - this.#same < before;
  }

  /**
   * Checks that the peer's record proves a fork at exactly `number`. The caller has verified its signature.
   */
  prove({ record: { author, number, previous }, hash }: SignedRecord): boolean {
    const [before, own] = [number - 1, number].map((each) => this.#hashOf(author, each));
    const isThere = this.isExact && author === this.author && number === this.#differs;
    if (!isThere || !own || compareBytes(own, hash) === 0) return false;
    if (number > 1 && !(before && compareBytes(before, previous) === 0)) return false;
    this.#theirs = hash;
    return true;
  }

  /**
   * The samples to send: the last match, evenly spread records whose hashes are still known, and the first
   * difference.
   */
  probe(): Probe {
    const { author } = this;
    const first = this.#firstKnown();
    const step = Math.max(1, (this.#differs - first) / SAMPLES_MAX);
    const samples: Probe["samples"][number][] = [];
    const add = (number: number) => {
      const hash = this.#hashOf(author, number);
      if (hash) samples.push({ number, hash });
    };
    // The peer may not know yet that this record matches.
    if (this.#same > 0) add(this.#same);
    for (let at = first; at < this.#differs && samples.length < SAMPLES_MAX - 1; at += step) {
      add(Math.floor(at));
    }
    add(this.#differs);
    return { kind: "probe", author, samples };
  }

  /** The first record after the last match whose hash is still known. A journal keeps only the end of a long chain. */
  #firstKnown(): number {
    let low = this.#same + 1;
    let high = this.#differs;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#hashOf(this.author, middle)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
