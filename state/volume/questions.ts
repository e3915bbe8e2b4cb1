import type { EvictionResults, EvictionStep, FromWorker, ToWorker } from "./messages.ts";
import { NineError } from "../../os/mod.ts";
import type { Reports } from "./reports.ts";
import type { StateWorker } from "./supervision/state_worker.ts";

/** Queries that scan a volume's whole history. The Worker answers them in order. */
export class Questions {
  readonly #state: StateWorker;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #last = 0;
  #isClosed = false;

  constructor(state: StateWorker) {
    this.#state = state;
  }

  get isAny(): boolean {
    return this.#waiting.size > 0;
  }

  ask<About extends keyof Reports>(about: About, path: readonly string[]): Promise<Reports[About]> {
    return this.#send({ kind: "question", id: ++this.#last, about, path });
  }

  evicting<Step extends EvictionStep>(step: Step): Promise<EvictionResults[Step["do"]]> {
    return this.#send({ kind: "eviction", id: ++this.#last, step });
  }

  #send<Answer>(message: ToWorker & { readonly id: number }): Promise<Answer> {
    if (this.#isClosed) return Promise.reject(new NineError("EBADF", "The volume was closed"));
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.set(message.id, answer);
    this.#state.say(message);
    return answer.promise as Promise<Answer>;
  }

  close(): void {
    this.#isClosed = true;
  }

  took({ id, report, error }: Extract<FromWorker, { kind: "answer" }>): void {
    const answer = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (error === undefined) answer?.resolve(report);
    else answer?.reject(new NineError(error.errno, error.message));
  }

  fail(error: NineError): void {
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
  }
}
