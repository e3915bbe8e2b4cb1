import type { Holding, PeerAnswer, PeerQuestion } from "./peer_frames.ts";

export interface HoldingQuestionsOptions {
  ask(number: number): void;
  answer(answer: PeerAnswer): Promise<void>;
  /** This replica's holding, determined after the call began. */
  own(): Promise<Holding>;
}

/** Asks a peer for its `Holding`, and answers the peer's questions, over one connection. */
export class HoldingQuestions {
  readonly #options: HoldingQuestionsOptions;
  #asked = 0;
  #open: { readonly sinceMs: number; readonly answered: PromiseWithResolvers<void> } | undefined;
  #last: Holding | undefined;
  #toAnswer: number | undefined;
  #isAnswering = false;

  constructor(options: HoldingQuestionsOptions) {
    this.#options = options;
  }

  /** The peer's latest answer. */
  get last(): Holding | undefined {
    return this.#last;
  }

  /** How long the open question has been unanswered; 0 if there is none. */
  get waitedMs(): number {
    return this.#open === undefined ? 0 : performance.now() - this.#open.sinceMs;
  }

  /** Resolves with the next answer, which may be to a question that was open already. Never, if the peer does not answer. */
  ask(): Promise<void> {
    if (this.#open === undefined) {
      this.#open = { sinceMs: performance.now(), answered: Promise.withResolvers() };
      this.#options.ask(++this.#asked);
    }
    return this.#open.answered.promise;
  }

  /** Like `ask`, but returns an answer that the peer made after this call. */
  async askAnew(): Promise<Holding> {
    await this.#open?.answered.promise;
    await this.ask();
    return this.#last!;
  }

  heardAnswer({ number, ...holding }: PeerAnswer): void {
    if (number !== this.#asked) return;
    this.#last = holding;
    this.#open?.answered.resolve();
    this.#open = undefined;
  }

  /** A peer that asks faster than this side answers gets an answer to its latest question only. */
  async heardQuestion({ number }: PeerQuestion): Promise<void> {
    this.#toAnswer = number;
    if (this.#isAnswering) return;
    this.#isAnswering = true;
    try {
      while (this.#toAnswer !== undefined) {
        const number: number = this.#toAnswer;
        this.#toAnswer = undefined;
        await this.#options.answer({ number, ...await this.#options.own() });
      }
    } finally {
      this.#isAnswering = false;
    }
  }
}
