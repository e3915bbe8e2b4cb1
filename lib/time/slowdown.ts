/** A beat that is this late is normal. */
const LATE_MS = 20;
const FACTOR_MAX = 15;
/** The part of the factor that is left after a punctual beat. */
const DECAY = 0.9;

/**
 * How much slower than usual this isolate gets its work done, judged by the lateness of a periodic timer.
 *
 * A node without processor time misses deadlines by its own fault. If it then drops links and dials again, the extra work makes
 * it later still. So its deadlines and retries are stretched, as in Lifeguard (Dadgar, Phillips and Currey, 2018).
 */
export class Slowdown {
  #factor = 1;
  #lateMs = [0, 0, 0];
  #beatAtMs: number | undefined;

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
  }
}

/** This isolate's. Its factor stays 1 unless the mesh beats it. */
export const slowdown: Slowdown = new Slowdown();

/** A deadline or a delay, stretched by this isolate's slowdown. */
export function stretched(ms: number): number {
  return Math.round(ms * slowdown.factor);
}
