/** A guest's clock. */
export interface Clock {
  /** Since 1970, nanoseconds. */
  realtimeNs(): bigint;
  /** Since some start, nanoseconds; never less than before. */
  monotonicNs(): bigint;
  /** The clock's resolution; 1 ns if absent. */
  readonly resolutionNs?: bigint;
}

export interface RunClockOptions {
  /** The time of day, after the guest has slept for so long. */
  readonly dateNs?: (sleptNs: bigint) => bigint;
  /** How much later each look at the monotonic clock is. */
  readonly stepNs?: bigint;
}

const YEAR_2000_NS = 946_684_800_000_000_000n;

/**
 * A clock that is the same in every run: the time of day stands still, the monotonic clock goes one step on at each
 * look, so that a program that measures how long it took never divides by zero. The host moves both on by `advance` when
 * the guest has slept, so that a program that sleeps until a certain time wakes up after it.
 */
export class RunClock implements Clock {
  readonly resolutionNs: bigint;
  readonly #dateNs: (sleptNs: bigint) => bigint;
  #slept = 0n;
  #monotonic = 0n;

  /** 2000-01-01 and a microsecond, unless told otherwise. */
  constructor({ dateNs = (sleptNs) => YEAR_2000_NS + sleptNs, stepNs = 1000n }: RunClockOptions = {}) {
    this.#dateNs = dateNs;
    this.resolutionNs = stepNs;
  }

  realtimeNs(): bigint {
    return this.#dateNs(this.#slept);
  }

  monotonicNs(): bigint {
    return this.#monotonic += this.resolutionNs;
  }

  /** Its state. Getting it does not count as a look at the clock. */
  get times(): readonly [sleptNs: bigint, monotonicNs: bigint] {
    return [this.#slept, this.#monotonic];
  }

  set times(times: readonly [sleptNs: bigint, monotonicNs: bigint]) {
    [this.#slept, this.#monotonic] = times;
  }

  advance(ns: bigint): void {
    this.#slept += ns;
    this.#monotonic += ns;
  }
}
