/** A beat that is this late is normal. */
const LATE_MS = 20;
const FACTOR_MAX = 15;
/** The part of the factor that is left after a punctual beat. */
const DECAY = 0.9;
/** A thread that hardly runs still waits a time slice for each turn, so this much counts as run in any case. */
const RUN_MS_MIN = 20;
/** Deadlines have room for a thread that waits so many times as long as it runs. */
const WAITS_ALLOWED = 2;

/** How long a thread has run, and has waited for a processor. */
interface ThreadTimes {
  readonly runMs: number;
  readonly waitMs: number;
}

/**
 * How much slower than usual this isolate gets its work done, judged by the lateness of a periodic timer and by its waits
 * for a processor. The timer alone is too slow after a start, and the kernel favours a thread that has slept.
 *
 * A node without processor time misses deadlines by its own fault. If it then drops links and dials again, the extra work makes
 * it later still. So its deadlines and retries are stretched, as in Lifeguard (Dadgar, Phillips and Currey, 2018).
 */
export class Slowdown {
  #factor = 1;
  #lateMs = [0, 0, 0];
  #beatAtMs: number | undefined;
  #times: ThreadTimes = { runMs: 0, waitMs: 0 };

  constructor(readonly threadTimes: () => ThreadTimes | undefined = () => undefined) {}

  /** From 1 to 15. */
  get factor(): number {
    return this.#factor;
  }

  /** Called by a timer with the interval `beatMs`. One late beat, as after a suspension, changes nothing. */
  beat(beatMs: number, nowMs: number): void {
    this.#lateMs = [...this.#lateMs.slice(1), nowMs - (this.#beatAtMs ?? nowMs) - beatMs];
    this.#beatAtMs = nowMs;
    const medianMs = this.#lateMs.toSorted((a, b) => a - b)[1];
    this.#factor = Math.max(1, this.#factor * DECAY, Math.min(medianMs / LATE_MS, FACTOR_MAX));
    this.countWaits();
  }

  /** Takes in the waits since the last call, or since the thread's start. */
  countWaits(): void {
    const before = this.#times;
    const { runMs, waitMs } = this.#times = this.threadTimes() ?? before;
    const waits = (waitMs - before.waitMs) / (runMs - before.runMs + RUN_MS_MIN);
    this.#factor = Math.max(this.#factor, Math.min(waits / WAITS_ALLOWED, FACTOR_MAX));
  }
}

/** This isolate's. Its factor stays 1 unless the mesh beats it. */
export const slowdown: Slowdown = new Slowdown(ownTimes);

/** Linux's Documentation/scheduler/sched-stats.rst. Not every kernel has the file. */
function ownTimes(): ThreadTimes | undefined {
  try {
    const [runMs, waitMs] = Deno.readTextFileSync("/proc/thread-self/schedstat").split(" ").map((ns) =>
      Number(ns) / 1e6
    );
    return waitMs >= 0 ? { runMs, waitMs } : undefined;
  } catch {
    return undefined;
  }
}

/** A deadline or a delay, stretched by this isolate's slowdown. */
export function stretched(ms: number): number {
  return Math.round(ms * slowdown.factor);
}
