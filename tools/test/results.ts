/** The results of `--all`, kept so that a run can go on where it stopped, and parts add up. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Judgement } from "./run_job.ts";

export interface Result extends Judgement {
  /** The job's name. */
  readonly name: string;
  /** From `versionUnderTest`. */
  readonly version: string;
  readonly cpuMs?: number;
}

/** One write for each result, so that parts can run at the same time. The newline comes first to end a line that was cut short. */
export function saveResult(file: string, { name, version, passed, skips, failures, cpuMs }: Result): void {
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, `\n${JSON.stringify({ name, version, passed, skips, failures, cpuMs })}`);
}

/** Oldest first. */
export function readResults(file: string): Result[] {
  return (existsSync(file) ? readFileSync(file, "utf8") : "").split("\n").flatMap((line) => {
    try {
      return [JSON.parse(line)];
    } catch {
      return [];
    }
  });
}

export interface LatestResults {
  /** The newest result of each job that has run at this version. */
  readonly results: readonly Result[];
  /** A line for each job that has not. */
  readonly notRun: readonly string[];
}

export function latestResultsOf(
  names: readonly string[],
  saved: readonly Result[],
  version: string,
): LatestResults {
  const byName = Map.groupBy(saved, ({ name }) => name);
  const results: Result[] = [];
  const notRun: string[] = [];
  for (const name of names) {
    const current = byName.get(name)?.findLast((result) => result.version === version);
    const last = byName.get(name)?.at(-1);
    if (current) results.push(current);
    else notRun.push(last ? `${name} (${hasPassed(last) ? "passed" : "failed"} at ${last.version})` : name);
  }
  return { results, notRun };
}

export function hasPassed({ failures }: Judgement): boolean {
  return failures.length === 0;
}
