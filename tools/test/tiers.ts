/** How much is run, and how long that may take. */
export interface Tier {
  /** Whether formatting, lint, types and imports are checked, and copies are simulated. */
  readonly checks: boolean;
  /** Which heavy suites run: see suites.ts. */
  readonly heavy: "none" | "some" | "all";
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
  heavy: "none",
  budgetMs: Infinity,
  deadlineMs: Infinity,
  jobMsMax: 5 * MINUTE,
};

/** `./lux9 test --checks`, which `.ci/run` calls. Of 25 minutes it leaves some for the first start and for stopping. */
export const SHORT: Tier = {
  checks: true,
  heavy: "some",
  budgetMs: 22 * MINUTE,
  deadlineMs: 23.5 * MINUTE,
  jobMsMax: 10 * MINUTE,
};

/** The processor time that the short tier plans for, in the seconds of times.json. */
export const SHORT_CPU_SEC = 2200;

/** `./lux9 test --all`. */
export const ALL: Tier = {
  checks: true,
  heavy: "all",
  budgetMs: Infinity,
  deadlineMs: 180 * MINUTE,
  // On a slow processor, the two updates of an emulated machine take an hour.
  jobMsMax: 90 * MINUTE,
};

/** `./lux9 test PATH…`. */
export const NAMED: Tier = { ...ALL, checks: false };
