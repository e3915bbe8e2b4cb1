import { Serial } from "../../../lib/async/serial.ts";
import { errorKindOf, NineError } from "../../../os/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { Damage } from "../head/mod.ts";
import { type Known, type ReadJob, runJob, type SpareWorker } from "../job/mod.ts";
import { type VaultStore, Watchdog } from "../store/mod.ts";

const IDLE_MS = 30_000;

/** Reads fail at once for this long after a failure, instead of each waiting for the vault's retries. */
const FAILED_MS = 2000;
/** Most reads have ended by then, without a look at the watchdog. */
const FIRST_LOOK_MS = 500;

export interface VaultReaderOptions {
  readonly signal: AbortSignal;
  /** Replaces the usual limit for a call that makes no progress. */
  readonly stallMs?: number;
  /** The vault, ready to be read. */
  open(
    signal: AbortSignal,
  ): Promise<{ vault: VaultStore; store: VolumeStore; job: ReadJob; spare: SpareWorker }>;
  known(store: VolumeStore): Known;
  onDamage?(damage: Damage): Promise<void>;
}

interface Run {
  readonly idle: ReturnType<typeof setTimeout>;
  /** The answer to the last question. The first tells that the job is ready. */
  answer: PromiseWithResolvers<readonly boolean[] | string>;
  /** Set while the job waits for a question. Without one, it ends. */
  next?: (ids: readonly Uint8Array[] | undefined) => void;
  /** The objects that are on their way. */
  reads: number;
}

/** Keeps a job running that answers a replica's reads from one vault, for as long as there are any. */
export class VaultReader {
  readonly #turn = new Serial();
  readonly #watchdog = new Watchdog();
  #run: Run | undefined;
  #failure: { readonly thrown: unknown; readonly untilMs: number } | undefined;
  /** Resolves when no job runs. */
  ended: Promise<unknown> = Promise.resolve();

  constructor(readonly options: VaultReaderOptions) {}

  /**
   * Calls `attempt` while the vault is one of the replica's peers. Throws if the vault cannot be read. That includes one that
   * has stalled, since a folder or the update of another vault may be waiting for the contents.
   */
  async fetch(attempt: () => Promise<boolean>): Promise<boolean> {
    const { stall } = this.#watchdog;
    if (stall !== undefined) throw new NineError("ETIMEDOUT", stall);
    return await this.#watchdog.orStalled(this.#fetchWithRetry(attempt), FIRST_LOOK_MS);
  }

  async #fetchWithRetry(attempt: () => Promise<boolean>): Promise<boolean> {
    try {
      return await this.#fetch(attempt);
    } catch (thrown) {
      // A volume ends its exchanges when it becomes thin or whole, which is no failure of the vault.
      if (errorKindOf(thrown) !== "left-exchange") throw thrown;
      this.forgetFailure();
      return await this.#fetch(attempt);
    }
  }

  async #fetch(attempt: () => Promise<boolean>): Promise<boolean> {
    await this.#ready();
    // The question tells a vault that lacks the contents from a job that has failed. One that is just ending may still answer it once.
    for (let tries = 0; tries < 2; tries++) {
      if (await attempt()) return true;
      await this.#ask([]);
    }
    return false;
  }

  /** Which chunks the vault's present head keeps for this replica. */
  async has(ids: readonly Uint8Array[]): Promise<readonly boolean[]> {
    const answer = await this.#ask(ids);
    if (typeof answer === "string") throw new NineError("EAGAIN", answer);
    return answer;
  }

  /** Makes the next read try the vault, even just after a failure. */
  forgetFailure(): void {
    this.#failure = undefined;
  }

  #ask(ids: readonly Uint8Array[]): Promise<readonly boolean[] | string> {
    return this.#turn.run(async () => {
      const run = await this.#ready();
      if (run !== this.#run) {
        throw this.#failure?.thrown ?? new NineError("EAGAIN", "The volume ended the exchange early");
      }
      run.answer = Promise.withResolvers();
      run.next!(ids);
      run.next = undefined;
      return await run.answer.promise;
    });
  }

  async #ready(): Promise<Run> {
    if (this.#failure && performance.now() < this.#failure.untilMs) throw this.#failure.thrown;
    const run = this.#run ??= this.#start();
    run.idle.refresh();
    await run.answer.promise;
    return run;
  }

  #start(): Run {
    const forget = () => this.#run === run && (this.#run = undefined);
    const run: Run = {
      answer: Promise.withResolvers(),
      reads: 0,
      idle: setTimeout(
        () => run.next && run.reads === 0 ? (forget(), run.next(undefined)) : run.idle.refresh(),
        IDLE_MS,
      ),
    };

    const ended = this.#serve(run).then(
      () => new NineError("EAGAIN", "The volume ended the exchange early"),
      (thrown) => (this.#failure = { thrown, untilMs: performance.now() + FAILED_MS }, thrown),
    ).then((thrown) => {
      forget();
      clearTimeout(run.idle);
      run.answer.reject(thrown);
    });
    this.ended = Promise.all([this.ended, ended]).then(() => {});
    return run;
  }

  async #serve(run: Run): Promise<void> {
    const { signal, stallMs, open, known, onDamage } = this.options;
    const { vault, store, job, spare } = await this.#watchdog.watch(open(signal), { stallMs });
    const watch = <T>(call: Promise<T>) =>
      this.#watchdog.watch(call, { stallMs, movedMs: () => vault.movedMs });
    const refuse = () => Promise.reject(new NineError("EROFS", "The vault is open for reading"));
    try {
      await runJob("read", job, {
        signal,
        spare,
        onDamage,
        exchange: () => store.exchange(),
        known: () => Promise.resolve(known(store)),
        store: {
          list: (group) => watch(vault.list(group)),
          put: refuse,
          remove: refuse,
          get: (name) => (run.reads++, run.idle.refresh(), watch(vault.get(name)).finally(() => run.reads--)),
        },
        nextQuestion: (answer = []) =>
          new Promise((resolve) => {
            run.next = resolve;
            run.answer.resolve(answer);
          }),
      });
    } finally {
      vault.close();
    }
  }
}
