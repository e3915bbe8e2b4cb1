/**
 * The seconds of processor time that test files take on a slow core. `./lux9 test --record` writes them. They order the
 * jobs, size the quick tier and the parts of `--all`, and never decide whether CI runs a test.
 */
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";
import { hasPassed, type Result } from "./results.ts";
import { isSlow } from "./tiers.ts";

export type Times = Readonly<Record<string, number>>;
type Measured = Omit<Result, "version">;

const FILE = `${PROGRAM_ROOT}/tools/test/times.json`;
const times: Times = JSON.parse(Deno.readTextFileSync(FILE));

/** A run shows how fast its machine is once it has measured so many files that are recorded already. */
const COMPARED_FILES_MIN = 10;

/** The time of a file's short form, or with `isLong` of the form that `--all` runs. A guess until it is recorded. */
export function cpuSecOf(file: string, isLong = false): number {
  const guess = isSlow(file) || file.startsWith("tests/") ? 30 : 1;
  return times[keyOf(file, isLong)] ?? times[file] ?? guess;
}

/** Writes the times of the jobs that ran one test file and passed, and drops the files that are gone. */
export function recordTimes(results: readonly Measured[], isLong: boolean): void {
  // Read again, because another run may have recorded meanwhile.
  const next = withResults(JSON.parse(Deno.readTextFileSync(FILE)), results, isLong);
  const keys = Object.keys(next).filter((key) => exists(`${PROGRAM_ROOT}/${key.split(" ")[0]}`)).sort();
  Deno.writeTextFileSync(`${FILE}.new`, `${JSON.stringify(next, keys, 2)}\n`);
  Deno.renameSync(`${FILE}.new`, FILE);
}

export function withResults(old: Times, results: readonly Measured[], isLong: boolean): Times {
  const measured = results
    .filter((result) =>
      result.name.endsWith("_test.ts") && hasPassed(result) && result.passed > 0 && result.cpuMs
    )
    .map(({ name, skips, cpuMs }) => ({ key: keyOf(name, isLong), skips, sec: cpuMs! / 1000 }));
  // A fast machine would make every file look light, so its times are scaled to the recorded ones.
  const ratios = measured.filter(({ key }) => key in old).map(({ key, sec }) => old[key] / sec);
  const speed = ratios.length < COMPARED_FILES_MIN ? 1 : ratios.sort((a, b) => a - b)[ratios.length >> 1];
  const next = { ...old };
  for (const { key, skips, sec } of measured) {
    const scaled = rounded(sec * speed);
    // A skipped test would run on a machine that has its program, so such a job never lowers the time.
    next[key] = skips.length > 0 ? Math.max(scaled, old[key] ?? 0) : scaled;
  }
  return next;
}

function rounded(sec: number): number {
  return sec < 10 ? Math.max(0.1, Math.round(sec * 10) / 10) : Math.round(sec);
}

/** A slow file has only the long form. */
function keyOf(file: string, isLong: boolean): string {
  return isLong && !isSlow(file) ? `${file} (--all)` : file;
}
