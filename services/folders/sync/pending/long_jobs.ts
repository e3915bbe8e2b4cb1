import { Serial } from "../../../../lib/async/serial.ts";
import { Unfinished } from "./backlog.ts";

/** Reading or copying a larger file goes on beside the passes, so that it delays no other change. */
export const LONG_BYTES = 16 << 20;

export interface LongJob<T> {
  /** One job of each kind runs at a time. */
  readonly kind: "hash folder" | "hash tree" | "send" | "receive";
  readonly path: string;
  /** Describes all that the result depends on. A job with other inputs is begun again. */
  readonly inputs: string;
  /** For a result that has to be used, and only once: removes its temporary file. */
  discard?(result: T): unknown;
}

interface Begun {
  readonly job: LongJob<unknown>;
  readonly aborter: AbortController;
  bytes: number;
  isRunning?: boolean;
  ended?: Promise<unknown>;
  outcome?: PromiseSettledResult<unknown>;
}

/** The long jobs of one folder. They only read, and fill temporary files. A later pass decides anew, and takes the result. */
export class LongJobs {
  readonly #begun = new Map<string, Begun>();
  readonly #turns = new Map<string, Serial>();

  constructor(readonly onEnded: (path: string) => void) {}

  /** Whether any job has not ended. */
  get isBusy(): boolean {
    return this.#begun.values().some(({ outcome }) => outcome === undefined);
  }

  /** The bytes of the unfinished copies so far. */
  get bytes(): number {
    return this.#begun.values().reduce((sum, { job, bytes }) => job.discard ? sum + bytes : sum, 0);
  }

  /** Whether such a job has begun, and its result has not been taken. */
  has(kind: LongJob<unknown>["kind"], path: string): boolean {
    return this.#begun.has(`${kind} ${path}`);
  }

  /** Begins the job unless it has begun, and throws Unfinished until it has ended. */
  async result<T>(
    job: LongJob<T>,
    run: (signal: AbortSignal, onBytes: (bytes: number) => void) => Promise<T>,
  ): Promise<T> {
    const name = `${job.kind} ${job.path}`;
    if (this.#begun.get(name)?.job.inputs !== job.inputs) {
      await this.#drop(name);
      const begun: Begun = { job, aborter: new AbortController(), bytes: 0 };
      const { signal } = begun.aborter;
      begun.ended = this.#turns.getOrInsertComputed(job.kind, () => new Serial()).run(async () => {
        if (signal.aborted) return;
        begun.isRunning = true;
        [begun.outcome] = await Promise.allSettled([run(signal, (bytes) => begun.bytes += bytes)]);
        if (!signal.aborted) this.onEnded(job.path);
      });
      this.#begun.set(name, begun);
    }
    const { outcome } = this.#begun.get(name)!;
    if (outcome === undefined) throw new Unfinished();
    if (job.discard || outcome.status === "rejected") this.#begun.delete(name);
    if (outcome.status === "rejected") throw outcome.reason;
    return outcome.value as T;
  }

  /** Ends the jobs of all other paths, and discards their results. */
  async keepOnly(isWanted: (path: string) => boolean): Promise<void> {
    await Promise.all(Array.from(this.#begun, ([name, { job }]) => isWanted(job.path) || this.#drop(name)));
  }

  async #drop(name: string): Promise<void> {
    const begun = this.#begun.get(name);
    this.#begun.delete(name);
    begun?.aborter.abort();
    if (!begun?.isRunning) return;
    await begun.ended;
    const { job, outcome } = begun;
    // A later listing removes a temporary file that stays.
    if (outcome?.status === "fulfilled") {
      await Promise.try(() => job.discard?.(outcome.value)).catch(() => {});
    }
  }
}
