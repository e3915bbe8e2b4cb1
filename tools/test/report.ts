/** The lines that a run prints. */
import { cpuSecOfJobs, type Job } from "./plan.ts";
import { hasPassed, type LatestResults } from "./results.ts";
import type { Judgement, Outcome } from "./run_job.ts";

export function printJobs(jobs: readonly Job[]): void {
  for (const { name, cpuSec } of jobs) console.log(`${String(Math.round(cpuSec)).padStart(4)} s  ${name}`);
}

export function printHeading(title: string, jobs: readonly Job[]): void {
  console.log(
    `${title}: ${jobs.length} jobs, with ${Math.round(cpuSecOfJobs(jobs))} s of recorded processor time`,
  );
}

export function printOutcome(outcome: Outcome, isVerbose: boolean): void {
  const { name, passed, failures, skips, output, elapsedMs = 0, cpuMs = 0 } = outcome;
  const counts = [`${passed} passed`];
  if (failures.length > 0) counts.push(`${failures.length} failed`);
  if (skips.length > 0) counts.push(`${skips.length} skipped`);
  if (failures.length > 0 || isVerbose) console.log(output.trimEnd());
  const times = `${seconds(elapsedMs)}, processor ${seconds(cpuMs)}`;
  console.log(`${failures.length > 0 ? "FAIL " : "ok   "} ${name}: ${counts.join(", ")} (${times})`);
}

export function printTimes(outcomes: readonly Outcome[], elapsedMs: number): void {
  const cpuMs = outcomes.reduce((sum, outcome) => sum + (outcome.cpuMs ?? 0), 0);
  console.log(`\n${seconds(elapsedMs)} in all, ${seconds(cpuMs)} of processor time`);
}

export function printLatestResults(
  { results, notRun }: LatestResults,
  version: string,
  withoutGuests: boolean,
): void {
  const passed = results.filter(hasPassed).length;
  const failed = results.length - passed;
  const run = withoutGuests ? "--all --no-guests" : "--all";
  console.log(
    `Jobs of ${run} at ${version}: ${passed} have passed, ${failed} have failed, ${notRun.length} have not run`,
  );
}

/** Prints the skips, the failures and the closing line. Returns whether tests ran and none failed. */
export function printTotals(results: readonly (Judgement & { readonly name: string })[]): boolean {
  const skips = results.flatMap((result) => result.skips);
  const failures = results.flatMap(({ name, failures }) => failures.map((failure) => `${name}: ${failure}`));
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  for (const skip of skips) console.log(`SKIP ${skip}`);
  for (const failure of failures) console.log(`FAIL ${failure}`);
  console.log(`${passed} passed, ${failures.length} failed, ${skips.length} skipped`);
  return failures.length === 0 && passed > 0;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
