import { CallChannel, type CallMessage, type Remote } from "../../lib/supervisor/mod.ts";
import type { EvictionResults, EvictionStep, StateCalls } from "./messages.ts";
import { NineError } from "../../os/mod.ts";
import type { Reports } from "./reports.ts";
import type { StateWorker } from "./supervision/state_worker.ts";
import type { ThinStep, ThinStepResult } from "./thin_jobs.ts";

/** Calls to the state Worker: queries that scan a volume's whole history, and the work for evictions and thin folders. */
export class Questions {
  /** One channel serves all Workers of the volume, since a call starts a Worker if there is none. */
  readonly #channel: CallChannel;
  #isClosed = false;

  constructor(state: StateWorker) {
    this.#channel = new CallChannel({ post: (message) => state.say(message) });
  }

  get isAny(): boolean {
    return this.#channel.hasPending;
  }

  async ask<About extends keyof Reports>(about: About, path: readonly string[]): Promise<Reports[About]> {
    return await this.#worker().report({ about, path }) as Reports[About];
  }

  async evicting<Step extends EvictionStep>(step: Step): Promise<EvictionResults[Step["do"]]> {
    return await this.#worker().runEvictionStep(step) as EvictionResults[Step["do"]];
  }

  async runThinStep(step: ThinStep): Promise<ThinStepResult> {
    return await this.#worker().runThinStep(step);
  }

  async readChunks(ids: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    return await this.#worker().readChunks(ids);
  }

  /** Refuses new calls. Pending ones still get their answers. */
  close(): void {
    this.#isClosed = true;
  }

  took(message: CallMessage): void {
    this.#channel.receive(message);
  }

  fail(error: NineError): void {
    this.#channel.failPending(error);
  }

  #worker(): Remote<StateCalls> {
    if (this.#isClosed) {
      throw new NineError(
        "EBADF",
        "The volume was closed meanwhile, since it was removed or its node is stopping: see lux9 volume ls",
      );
    }
    return this.#channel.remote<StateCalls>();
  }
}
