/** Runs jobs side by side, within a tier's time. */
import { cpus } from "node:os";
import type { Job } from "./plan.ts";
import type { Outcome, Stop } from "./run_job.ts";
import type { Tier } from "./tiers.ts";

export interface LaneOptions {
  readonly tier: Pick<Tier, "budgetMs" | "deadlineMs" | "jobMsMax">;
  /** The tier's time counts from here: a `Date.now()`. */
  readonly started: number;
  readonly cores: number;
  /** How many cores had nothing to do since the last call. */
  idleCores(): number;
  isInstalling(): boolean;
  print(line: string): void;
  /** The reason of an aborted signal is a `Stop`. */
  run(job: Job, signal: AbortSignal): Promise<Outcome>;
}

const LOOK_MS = 1000;
/** Many tests mostly wait. They get lanes beyond one for each core, for as long as half a core is idle. */
const EXTRA_LANES_MAX = 3;
/**
 * A longer job gets no extra lane. A core may be idle only for a moment, such as while a guest reboots, and long jobs
 * that share a core reach their time limits.
 */
const EXTRA_LANE_CPU_SEC_MAX = 280;
/** A job is expected to take so many times its processor time, on a slow machine and beside others. */
const SLOW = 2;
/** A job hangs rather than being slow once it has taken twice what was expected, and at least this long. */
const HANG_MS_MIN = 120_000;

interface Running {
  readonly startedMs: number;
  readonly stopper: AbortController;
}

/** Returns an outcome for each job, except for the spare ones that got no turn. */
export async function runInLanes(jobs: readonly Job[], options: LaneOptions): Promise<Outcome[]> {
  const { tier, started, cores } = options;
  const outcomes: Outcome[] = [];
  const waiting = new Set(jobs);
  const running = new Map<Job, Running>();
  let wake = Promise.withResolvers<void>();
  let isIdle = false;
  const timer = setInterval(() => {
    isIdle = options.idleCores() >= 0.5;
    wake.resolve();
  }, LOOK_MS);

  try {
    while (waiting.size > 0 || running.size > 0) {
      const nowMs = Date.now() - started;
      const isInstalling = options.isInstalling();
      for (const job of waiting) {
        if (
          job.priority === "required" ? nowMs >= tier.deadlineMs : nowMs + expectedMs(job) > tier.budgetMs
        ) {
          waiting.delete(job);
          if (job.priority !== "spare") outcomes.push(notStarted(job));
          continue;
        }
        if (isInstalling && job.needsPrograms) continue;
        const extraLanes = isIdle && job.cpuSec <= EXTRA_LANE_CPU_SEC_MAX ? EXTRA_LANES_MAX : 0;
        if (running.size >= cores + extraLanes) continue;
        isIdle = false;
        waiting.delete(job);
        const stopper = new AbortController();
        running.set(job, { startedMs: nowMs, stopper });
        options.run(job, stopper.signal).then((outcome) => {
          outcomes.push(outcome);
          running.delete(job);
          wake.resolve();
        }, (thrown) => wake.reject(thrown));
      }
      for (const [job, { startedMs, stopper }] of running) {
        const stop = stopper.signal.aborted ? undefined : stopOf(job, nowMs - startedMs, nowMs, tier);
        if (stop === undefined) continue;
        options.print(`stop  ${job.name}: it ${stop.reason}`);
        stopper.abort(stop);
      }
      if (waiting.size === 0 && running.size === 0) break;
      await wake.promise;
      wake = Promise.withResolvers();
    }
  } finally {
    clearInterval(timer);
  }
  return outcomes;
}

function expectedMs({ cpuSec }: Job): number {
  return cpuSec * 1000 * SLOW;
}

function stopOf(job: Job, ranMs: number, nowMs: number, tier: LaneOptions["tier"]): Stop | undefined {
  const seconds = (ms: number) => `${Math.round(ms / 1000)} s`;
  if (ranMs >= tier.jobMsMax) {
    return { reason: `reached the limit of ${seconds(tier.jobMsMax)} for one job`, isFailure: true };
  }
  if (nowMs < tier.deadlineMs) return undefined;
  return {
    reason: `still ran after ${seconds(ranMs)}, at the deadline of the whole run`,
    isFailure: job.priority === "required" || ranMs >= Math.max(HANG_MS_MIN, 2 * expectedMs(job)),
  };
}

function notStarted({ name, files, priority }: Job): Outcome {
  const isRequired = priority === "required";
  return {
    name,
    passed: 0,
    output: "",
    failures: isRequired ? ["had not started at the deadline of the whole run"] : [],
    skips: isRequired ? [] : files.map((file) => `${file}: no time was left for it on this machine`),
  };
}

/** Makes the `idleCores` of this machine. */
export function idleCores(): () => number {
  const sample = () => ({ ms: Date.now(), idleMs: cpus().reduce((sum, { times }) => sum + times.idle, 0) });
  let last = sample();
  return () => {
    const before = last;
    last = sample();
    return (last.idleMs - before.idleMs) / Math.max(1, last.ms - before.ms);
  };
}
