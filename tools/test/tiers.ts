/** The sets of tests. A file's name decides which sets have it, so they are the same on every machine and at every commit. */

export interface Tier {
  /** Whether formatting, lint, types and imports are checked, and copies are simulated. */
  readonly checks: boolean;
  /** `short` leaves out the tests that are marked `slow`, `whole` has them, and `long` also lets random tests try more. See tests/support/form.ts. */
  readonly form: "short" | "whole" | "long";
  /** A job that still runs after this long hangs, whatever it prints, and fails. */
  readonly jobMsMax: number;
}

const MINUTE = 60_000;

/** `./lux9 test`, which people wait for. */
export const QUICK: Tier = { checks: false, form: "short", jobMsMax: 10 * MINUTE };

/** `./lux9 test --ci`, which `.ci/run` calls: every file that is not slow. On busy, slow cores, the types take ten minutes. */
export const CI: Tier = { checks: true, form: "short", jobMsMax: 20 * MINUTE };

/** `./lux9 test --all`. On a slow processor, the two updates of an emulated machine take an hour. */
export const ALL: Tier = { checks: true, form: "long", jobMsMax: 90 * MINUTE };

/** `./lux9 test PATH…`. */
export const NAMED: Tier = { ...ALL, checks: false, form: "whole" };

/**
 * The recorded processor time that fits a minute on two slow cores. It is below 120 s, since both are not always busy,
 * and since a fresh machine also installs programs and fills its caches.
 */
const CPU_SEC_PER_MINUTE = 114;

/** Three minutes, also with the empty caches of a first start. */
export const QUICK_CPU_SEC = 320;
export const CI_CPU_SEC_MAX = 35 * CPU_SEC_PER_MINUTE;
/** A part of `--all` takes at most half an hour. Its longest job may have to end alone, so there is room to spare. */
export const PART_CPU_SEC_MAX = 23 * CPU_SEC_PER_MINUTE;

/** Only `--all` runs such a file, or a command that names it. */
export function isSlow(file: string): boolean {
  return file.endsWith("_slow_test.ts");
}

/** Such a file boots a virtual machine. */
export function bootsGuest(file: string): boolean {
  return file.endsWith("_vm_slow_test.ts");
}
