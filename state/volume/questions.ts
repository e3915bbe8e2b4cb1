import type { FromWorker } from "./messages.ts";
import { NineError } from "../../os/mod.ts";
import type { Reports } from "./reports.ts";
import type { StateWorker } from "./supervision/state_worker.ts";

/** Queries that scan a volume's whole history. The Worker answers them in order. */
export class Questions {
  readonly #state: StateWorker;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  #last = 0;

  constructor(state: StateWorker) {
    this.#state = state;
  }

  get isAny(): boolean {
    return this.#waiting.size > 0;
  }

  ask<About extends keyof Reports>(about: About, path: readonly string[]): Promise<Reports[About]> {
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.set(++this.#last, answer);
    this.#state.say({ kind: "question", id: this.#last, about, path });
    return answer.promise as Promise<Reports[About]>;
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
