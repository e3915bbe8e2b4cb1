/** Turns the repository's files into the jobs of a tier. Pure. */
import type { History } from "./history.ts";
import { chooseHeavy, lot, ROTATED_CPU_SEC_MAX } from "./rotation.ts";
import { ALWAYS, BUNDLED, isHeavy, needsPrograms, SEEDED, type Suite, TIME_PERMITTING } from "./suites.ts";
import { ALL, SHORT_CPU_SEC, type Tier } from "./tiers.ts";
import { cpuSecOf } from "./times.ts";

/** One process of the suite. */
export interface Job {
  readonly name: string;
  /** Arguments of `deno`. */
  readonly args: readonly string[];
  /** The test files in it; a check has none and counts as one test. */
  readonly files: readonly string[];
  /** Only tests whose name has a certain text run, so a file may have none. */
  readonly filtered?: boolean;
  /** That text. The other tests are not asked for, and so are no skips. */
  readonly filter?: string;
  /** Its `LUX9_SEED`, unless the caller has set one. */
  readonly seed?: number;
  /** The processor time that it is expected to take. */
  readonly cpuSec: number;
  /** It never gives way to the tier's time budget. */
  readonly isRequired: boolean;
  /** It may call programs that `.ci/run` installs. */
  readonly needsPrograms: boolean;
  /** It runs in a copy of the checkout that has bundled modules. */
  readonly isBundled?: boolean;
}

export interface PlanOptions {
  readonly tier: Tier;
  /** Files and folders to test, relative to the repository; where there are none, the tier chooses. */
  readonly paths: readonly string[];
  readonly filter?: string;
  readonly history: History;
  /** Tests only the bundled program. */
  readonly bundled?: boolean;
}

export interface Plan {
  /** In the order in which they start. */
  readonly jobs: readonly Job[];
  readonly leftOut: readonly string[];
}

/** Unit tests share a process, as each costs some 0.3 s to start. What is in one process has one core. */
const UNIT_FILES_MAX = 12;
const UNIT_CPU_SEC_MAX = 10;

/** -A as in the launcher: what uses FFI can do anything. Types are checked once for all. */
const TEST_ARGS = ["test", "-A", "--no-check", "--cached-only", "--no-prompt"];

/** The short tier starts its simulation of copies at one of so many seeds. */
const COPIES_SEEDS = 19_000;
const COPIES_SEC = 30;

export function plan(sources: readonly string[], options: PlanOptions): Plan {
  const { jobs, leftOut } = choose(sources, options);
  const { commit } = options.history;
  const seeded = (job: Job) =>
    commit !== "" && SEEDED.includes(job.name) ? { ...job, seed: 1 + lot(commit, job.name) % 1e9 } : job;
  return { jobs: jobs.map(seeded), leftOut };
}

/** The jobs of part `part`, from 1, of `parts` with about the same processor time. */
export function partOf(jobs: readonly Job[], part: number, parts: number): readonly Job[] {
  const cpuSecs: number[] = Array(parts).fill(0);
  const own = new Set<Job>();
  for (const job of longestFirst(jobs)) {
    const least = cpuSecs.indexOf(Math.min(...cpuSecs));
    cpuSecs[least] += job.cpuSec;
    if (least === part - 1) own.add(job);
  }
  return jobs.filter((job) => own.has(job));
}

function choose(sources: readonly string[], { tier, paths, filter, history, bundled }: PlanOptions): Plan {
  const tests = sources.filter((file) => file.endsWith("_test.ts"));
  const checks = tier.checks ? checksOf(sources, tier, history) : [];
  const isNamed = (file: string) => isWanted(file, paths);
  const features = tests.filter((file) => BUNDLED.some((place) => file.startsWith(place)));
  if (bundled) {
    return { jobs: bundledJobsOf(paths.length > 0 ? tests.filter(isNamed) : features, filter), leftOut: [] };
  }
  if (tier === ALL) {
    // Paths choose among the jobs of the whole run, so that their results add up.
    const all = [...checks, ...longestFirst(jobsOf(tests, filter)), ...bundledJobsOf(features, filter)];
    return { jobs: paths.length === 0 ? all : all.filter(({ files }) => files.some(isNamed)), leftOut: [] };
  }
  if (paths.length > 0) {
    return { jobs: [...checks, ...longestFirst(jobsOf(tests.filter(isNamed), filter))], leftOut: [] };
  }
  const always = tier.heavy === "some" ? jobsOfSuites(ALWAYS, tests, filter) : [];
  const later = tier.heavy === "some" ? timePermitting(tests, filter, history) : [];
  const whole = new Set(
    [...always, ...later].filter(({ name, files }) => name === files[0]).map(({ name }) => name),
  );
  const others = tests.filter((file) => !whole.has(file));
  const light = jobsOf(others.filter((file) => !isHeavy(file)), filter);
  const jobs = [...longestFirst(always), ...checks, ...longestFirst(light), ...later];
  const heavy = others.filter(isHeavy);
  const spareSec = SHORT_CPU_SEC - jobs.reduce((sum, { cpuSec }) => sum + cpuSec, 0);
  const chosen = tier.heavy === "some" ? chooseHeavy(heavy, history, spareSec) : [];
  return {
    jobs: [...jobs, ...chosen.map((file) => jobOf([file], false, filter))],
    leftOut: heavy.filter((file) => !chosen.includes(file)),
  };
}

function checksOf(sources: readonly string[], tier: Tier, { commit }: History): Job[] {
  const check = (name: string, cpuSec: number, ...args: string[]): Job => (
    { name, args, files: [], cpuSec, isRequired: true, needsPrograms: false }
  );
  const copies = (cpuSec: number, options: string) =>
    check(`simulate-copies ${options}`, cpuSec, "task", "simulate-copies", ...options.split(" "));
  return [
    ...tier.heavy === "all"
      ? [
        check("types", 90, "check", "."),
        copies(300, "--first 1 --count 1000"),
        copies(300, "--first 1001 --count 1000"),
      ]
      : [
        check("types of the source", 45, "check", ...sources.filter(isProduct)),
        copies(COPIES_SEC, `--first ${1 + lot(commit, "copies") % COPIES_SEEDS} --seconds ${COPIES_SEC}`),
      ],
    check("fmt", 8, "fmt", "--check"),
    check("lint", 5, "lint"),
    check("page", 8, "task", "static-page"),
    check("imports", 3, "run", "-A", "tools/imports.ts"),
  ];
}

/** Not a test, a benchmark or their helper, nor the page, which has the types of a browser. */
function isProduct(file: string): boolean {
  return !/^(tests|faces\/page\/app)\/|\/testing\/|_test\.ts$/.test(
    file,
  );
}

/** The long ones come first. Each commit shuffles the others, so that a slow machine does not always skip the same. */
function timePermitting(tests: readonly string[], filter: string | undefined, { commit }: History): Job[] {
  const rank = ({ name, cpuSec }: Job) => cpuSec > ROTATED_CPU_SEC_MAX ? -1 : lot(commit, name);
  return jobsOfSuites(TIME_PERMITTING, tests, filter)
    .map((job) => ({ ...job, isRequired: !job.files.some(isHeavy) }))
    .sort((a, b) => Number(b.isRequired) - Number(a.isRequired) || rank(a) - rank(b));
}

function jobsOfSuites(suites: readonly Suite[], tests: readonly string[], filter: string | undefined): Job[] {
  return suites.flatMap(({ place, only, cpuSec }) =>
    tests.filter((file) => file.startsWith(place)).map((file) => {
      if (only === undefined) return jobOf([file], true, filter);
      // Not `filtered`: it is a failure if a renamed test leaves the job empty.
      return { ...jobOf([file], true, only), name: `${file} (${only})`, filtered: false, cpuSec };
    })
  );
}

function jobsOf(files: readonly string[], filter: string | undefined): Job[] {
  const runsAlone = (file: string) => file.startsWith("tests/") || isHeavy(file);
  const groups = files.filter(runsAlone).map((file) => [file]);
  const units = files.filter((file) => !runsAlone(file));
  for (const alike of Map.groupBy(units, needsPrograms).values()) {
    let group: string[] = [];
    for (const file of alike) {
      const isFull = group.length === UNIT_FILES_MAX || cpuSecOfAll([...group, file]) > UNIT_CPU_SEC_MAX;
      if (group.length === 0 || isFull) groups.push(group = []);
      group.push(file);
    }
  }
  return groups.map((group) => jobOf(group, true, filter));
}

function bundledJobsOf(files: readonly string[], filter: string | undefined): Job[] {
  return longestFirst(jobsOf(files, filter)).map((job) => ({
    ...job,
    name: `${job.name} (bundled)`,
    isBundled: true,
  }));
}

function jobOf(files: readonly string[], isRequired: boolean, filter: string | undefined): Job {
  const [first, last] = [files[0], files[files.length - 1]].map((file) => file.replace(/_test\.ts$/, ""));
  return {
    name: files.length === 1 ? files[0] : `unit tests ${first} … ${last}`,
    args: [...TEST_ARGS, ...filter === undefined ? [] : ["--filter", filter], ...files],
    files,
    filtered: filter !== undefined,
    filter,
    cpuSec: cpuSecOfAll(files),
    isRequired,
    needsPrograms: files.some(needsPrograms),
  };
}

function cpuSecOfAll(files: readonly string[]): number {
  return files.reduce((sum, file) => sum + cpuSecOf(file), 0);
}

/** So that no long job is left to run alone at the end. */
function longestFirst(jobs: readonly Job[]): Job[] {
  return jobs.toSorted((a, b) => b.cpuSec - a.cpuSec);
}

function isWanted(file: string, wanted: readonly string[]): boolean {
  return wanted.length === 0 ||
    wanted.some((path) => path === "" || file === path || file.startsWith(path + "/"));
}
