import { callersOf } from "./callers.ts";
import { Precedence } from "../../../lib/async/precedence.ts";
import { FairQueue, type QueueBounds } from "../fair_queue.ts";
import type { Outcome, RunOrder } from "../protocol/messages.ts";
import type { Pin } from "../modules/module_store.ts";
import type { CallerTerms, RunRequest } from "../run.ts";
import { EngineError } from "../failure.ts";

export interface Job {
  readonly request: RunRequest & Pick<RunOrder, "script">;
  readonly pin: Pin;
  /** It may run in a Worker. */
  readonly isTrusted: boolean;
  readonly askedAt: number;
  readonly resolve: (outcome: Outcome) => void;
  readonly reject: (failure: EngineError) => void;
  attempts: number;
  /** Part of the output was shown: another attempt would show it twice. */
  isShown: boolean;
  /** Why the input could not be read. */
  inputError?: unknown;
  /** Stops following `request.sharers`. */
  unsubscribe?: () => void;
}

/** The runs that wait for a Worker, with their callers' priorities and quotas. */
export class RunQueue extends FairQueue<Job> {
  readonly #precedence = new Precedence();

  /** `onShared` is called when the callers of a waiting job have changed. */
  constructor(bounds: QueueBounds, readonly terms: CallerTerms | undefined, readonly onShared: () => void) {
    super(bounds);
  }

  /** Adds the job to the queue of each of its callers. Throws if none has room. */
  enqueue(job: Job): void {
    const { sharers } = job.request;
    let refusal: unknown;
    for (const name of callersOf(job.request)) {
      try {
        this.push(name, job);
      } catch (thrown) {
        refusal ??= thrown;
      }
    }
    if (!this.has(job)) throw refusal;
    if (!sharers) return;
    const reshare = () => {
      if (!this.has(job)) return;
      this.share(sharers.names, job);
      this.onShared();
    };
    if (!sharers.changed) sharers.onChange = reshare;
    job.unsubscribe ??= sharers.changed?.subscribe(reshare) ?? (() => sharers.onChange = undefined);
  }

  /** The first of the job's callers who has time left. Throws an EngineError if none has. */
  payerOf({ request }: Job): string {
    const callers = callersOf(request);
    const refusals = callers.map((caller) => this.terms?.refusal(caller));
    if (refusals.includes(undefined)) return callers[refusals.indexOf(undefined)];
    throw new EngineError("quota", refusals[0]!);
  }

  next(isWanted: (job: Job, caller: string) => boolean): Job | undefined {
    const { terms } = this;
    return this.#precedence.next((priority) =>
      this.shift((job, caller) => (terms?.priority(caller) ?? "normal") === priority && isWanted(job, caller))
    );
  }
}
