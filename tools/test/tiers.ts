/** How much is run, and how long that may take. */
export interface Tier {
  /** Whether formatting, lint, types and imports are checked, and copies are simulated. */
  readonly checks: boolean;
  /** A job that is not required starts only if it should have ended by this time. */
  readonly budgetMs: number;
  /** All jobs that still run are named and stopped. */
  readonly deadlineMs: number;
  /** The hard limit of one job, whatever it prints and however busy the machine is. */
  readonly jobMsMax: number;
}

const MINUTE = 60_000;

/** `./lux9 test`, which people wait for. A fixed set: a slow machine takes longer, and skips nothing. */
export const QUICK: Tier = {
  checks: false,
  budgetMs: Infinity,
  deadlineMs: Infinity,
  jobMsMax: 5 * MINUTE,
};

/** The processor time that it plans for. With a first start's empty caches, that is three minutes on two cores. */
export const QUICK_CPU_SEC = 320;

/** `./lux9 test --checks`, which `.ci/run` calls. Of 25 minutes it leaves some for the first start and for stopping. */
export const SHORT: Tier = {
  checks: true,
  budgetMs: 23 * MINUTE,
  deadlineMs: 24 * MINUTE,
  jobMsMax: 10 * MINUTE,
};

/** `./lux9 test --all`. */
export const ALL: Tier = {
  checks: true,
  budgetMs: Infinity,
  deadlineMs: 180 * MINUTE,
  // On a slow processor, the two updates of an emulated machine take an hour.
  jobMsMax: 90 * MINUTE,
};

/** `./lux9 test PATH…`. */
export const NAMED: Tier = { ...ALL, checks: false };
