/** A look at a running job. */
export interface JobSample {
  /** Since it began. */
  readonly ms: number;
  /** Processor time of its processes that live, and of those that they waited for. */
  readonly cpuMs: number;
  /** All that it has printed. */
  readonly output: string;
}

/** No test ended and no processor time used for so long is a test that waits for something that never comes. */
const IDLE_MS_MAX = 4 * 60_000;
/** Timers and idle servers use less than this between two looks. */
const IDLE_CPU_PART = 0.02;
/** How `deno test` says that a test or a step has ended. Other output, as of a loop that retries, is no progress. */
const TEST_ENDED = / \.\.\. (ok|FAILED|ignored) \(/g;

/**
 * Notices a job that waits for ever, long before its hard limit. A job on a slow or busy machine gets little processor time,
 * but goes on.
 */
export class StuckWatch {
  #movedMs = 0;
  #last = { ms: 0, cpuMs: 0, ended: 0 };

  /** Why the job is stuck; undefined where it is not. */
  look({ ms, cpuMs, output }: JobSample): string | undefined {
    const ended = output.match(TEST_ENDED)?.length ?? 0;
    const hasWorked = cpuMs - this.#last.cpuMs > (ms - this.#last.ms) * IDLE_CPU_PART;
    if (ended > this.#last.ended || hasWorked) this.#movedMs = ms;
    this.#last = { ms, cpuMs, ended };
    const idleMs = ms - this.#movedMs;
    return idleMs >= IDLE_MS_MAX ? `did nothing for ${Math.round(idleMs / 1000)} s` : undefined;
  }
}
