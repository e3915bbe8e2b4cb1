import assert from "node:assert/strict";

/** One client action on a replica: the operations `first` to `last` of its log. */
export interface Done {
  readonly copy: number;
  readonly first: number;
  last: number;
  /** Whether the action survived in the log. A power loss may drop all or part of it. */
  state: "there" | "lost" | "unsure";
}

/**
 * Detects lost writes: every write is a unique word, which must survive unless a client saw and removed it.
 */
export class WrittenWords {
  readonly #done: Done[] = [];
  readonly #made = new Map<string, Done>();
  readonly #taken = new Map<string, Done[]>();
  readonly #risked = new Map<string, Done[]>();

  /** Begins an action. Until its `last` is set, a crash leaves it unsure. */
  begin(copy: number, first: number): Doing {
    const done: Done = { copy, first, last: Infinity, state: "there" };
    this.#done.push(done);
    return new Doing(done, this);
  }

  make(done: Done, word: string): void {
    this.#made.set(word.trim(), done);
  }

  /**
   * The known words in a text. Matches substrings, since a word may follow the remains of a truncated one.
   */
  in(text: string): string[] {
    return [...this.#made.keys()].filter((word) => text.includes(word));
  }

  take(done: Done, word: string): void {
    const taken = this.#taken.get(word);
    if (taken) taken.push(done);
    else this.#taken.set(word, [done]);
  }

  /** Notes that a replica's log ends at `last` after a crash. */
  lost(copy: number, last: number): void {
    for (const done of this.#done) {
      if (done.copy !== copy || done.last <= last || done.state !== "there") continue;
      done.state = done.first > last && done.last < Infinity ? "lost" : "unsure";
    }
  }

  /** The word may be lost if the action survives only in part. */
  risk(done: Done, word: string): void {
    const risked = this.#risked.get(word);
    if (risked) risked.push(done);
    else this.#risked.set(word, [done]);
  }

  untake(done: Done, word: string): void {
    const taken = this.#taken.get(word) ?? [];
    this.#taken.set(word, taken.filter((other) => other !== done));
  }

  check(lines: readonly string[]): void {
    const there = lines.join("\n");
    for (const [word, { state }] of this.#made) {
      if (state !== "there") continue;
      if ((this.#taken.get(word) ?? []).some(({ state }) => state !== "lost")) continue;
      if ((this.#risked.get(word) ?? []).some(({ state }) => state === "unsure")) continue;
      assert.ok(there.includes(word), `${word} was written and is nowhere`);
    }
  }
}

/** An action in progress, which notes the words that it writes and removes. */
export class Doing {
  readonly #done: Done;
  readonly #words: WrittenWords;

  constructor(done: Done, words: WrittenWords) {
    this.#done = done;
    this.#words = words;
  }

  set last(number: number) {
    this.#done.last = number;
  }

  /** A new word is written. */
  writes(word: string): void {
    this.#words.make(this.#done, word);
  }

  /** `before` is truncated first, and then `after` is written. */
  rewrites(before: string, after: string): void {
    this.replaces(before, after);
    for (const word of this.#words.in(before)) this.#words.risk(this.#done, word);
  }

  /** `after` replaces `before` atomically. */
  replaces(before: string, after: string): void {
    for (const word of this.#words.in(before)) if (!after.includes(word)) this.#words.take(this.#done, word);
  }

  /** The words of this text were not removed after all. */
  keeps(text: string): void {
    for (const word of this.#words.in(text)) this.#words.untake(this.#done, word);
  }
}
