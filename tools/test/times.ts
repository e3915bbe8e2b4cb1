/** The seconds of processor time that jobs take, by their names. `./lux9 test --record` writes them. */
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";
import { hasPassed, type Result } from "./results.ts";

export type Times = Readonly<Record<string, number>>;

const FILE = `${PROGRAM_ROOT}/tools/test/times.json`;
const times: Times = JSON.parse(Deno.readTextFileSync(FILE));

/** Until it is recorded, a file in tests/ counts as heavy, and a unit test as light. */
export function cpuSecOf(file: string): number {
  return times[file] ?? (file.startsWith("tests/") ? 30 : 1);
}

/** The recorded time of a job. With `many`, random tests try more, so such a run has times of its own. */
export function recordedCpuSec(job: string, many: boolean): number | undefined {
  return times[keyOf(job, many)] ?? times[job];
}

/** Writes the times of the jobs that ran one test file and passed, and drops the files that are gone. */
export function recordTimes(results: readonly Omit<Result, "version">[], many: boolean): void {
  // Read again, because another run may have recorded meanwhile.
  const next = withResults(JSON.parse(Deno.readTextFileSync(FILE)), results, many);
  const keys = Object.keys(next).filter((key) => exists(`${PROGRAM_ROOT}/${fileOf(key)}`)).sort();
  Deno.writeTextFileSync(`${FILE}.new`, `${JSON.stringify(next, keys, 2)}\n`);
  Deno.renameSync(`${FILE}.new`, FILE);
}

export function withResults(old: Times, results: readonly Omit<Result, "version">[], many: boolean): Times {
  const next = { ...old };
  for (const result of results) {
    const { name, passed, skips, cpuMs } = result;
    if (!fileOf(name).endsWith("_test.ts") || !hasPassed(result) || passed === 0 || !cpuMs) continue;
    const key = keyOf(name, many);
    const sec = cpuMs < 10_000 ? Math.max(0.1, Math.round(cpuMs / 100) / 10) : Math.round(cpuMs / 1000);
    // A skipped test would run on a machine that has its program, so such a job never lowers the time.
    next[key] = skips.length > 0 ? Math.max(sec, old[key] ?? old[name] ?? 0) : sec;
  }
  return next;
}

function keyOf(job: string, many: boolean): string {
  return many ? `${job} (--all)` : job;
}

/** The name of a job with one file starts with that file. */
function fileOf(key: string): string {
  return key.split(" ")[0];
}
