/** Turns the repository's files into the jobs of a tier. Pure. */
import type { History } from "./history.ts";
import { chooseQuick } from "./quick.ts";
import { hasChangedPage, inTurns, isRotated, lot } from "./rotation.ts";
import {
  alwaysRuns,
  BUNDLED,
  GUESTS,
  isHeavy,
  needsPrograms,
  runsBundled,
  SEEDED,
  TIME_PERMITTING,
} from "./suites.ts";
import { ALL, type Tier } from "./tiers.ts";
import { cpuSecOf, recordedCpuSec } from "./times.ts";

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
  /** If the tier has no time for it, a required job fails, a wanted one is skipped, and a spare one is left out. */
  readonly priority: "required" | "wanted" | "spare";
  /** It may call programs that `.ci/run` installs. */
  readonly needsPrograms: boolean;
  /** It runs in a copy of the checkout that has bundled modules. */
  readonly isBundled?: boolean;
  /** Its tests that boot a virtual machine are skipped. */
  readonly isWithoutGuests?: boolean;
}

export interface PlanOptions {
  readonly tier: Tier;
  /** Files and folders to test, relative to the repository; where there are none, the tier chooses. */
  readonly paths: readonly string[];
  readonly filter?: string;
  readonly history: History;
  /** Tests only the bundled program. */
  readonly bundled?: boolean;
  readonly withoutGuests?: boolean;
  /** Unit tests share no process, so that each file's time can be measured. */
  readonly runsFilesAlone?: boolean;
}

export interface Plan {
  /** In the order in which they start. */
  readonly jobs: readonly Job[];
  readonly leftOut: readonly string[];
}

/** Unit tests share a process, as each costs some 0.3 s to start. What is in one process has one core. */
const UNIT_FILES_MAX = 12;
const UNIT_CPU_SEC_MAX = 15;

/** For a file whose tests are all skipped, which records no time. */
const SKIPPED_CPU_SEC = 1;

/** -A as in the launcher: what uses FFI can do anything. Only the source has its types checked. */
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

export function cpuSecOfJobs(jobs: readonly Job[]): number {
  return jobs.reduce((sum, { cpuSec }) => sum + cpuSec, 0);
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

function choose(sources: readonly string[], options: PlanOptions): Plan {
  const { tier, paths, history, bundled } = options;
  const tests = sources.filter((file) => file.endsWith("_test.ts"));
  const checks = tier.checks ? checksOf(tier, history) : [];
  const isNamed = (file: string) => isWanted(file, paths);
  const features = tests.filter((file) => BUNDLED.some((place) => file.startsWith(place)));
  if (bundled) {
    return { jobs: bundledJobsOf(paths.length > 0 ? tests.filter(isNamed) : features, options), leftOut: [] };
  }
  if (tier === ALL) {
    const withBundle = tests.filter((file) =>
      features.includes(file) || alwaysRuns(file) && runsBundled(file)
    );
    const fromSource = tests.filter((file) => !withBundle.includes(file));
    const all = [...checks, ...jobsOf(fromSource, options), ...bundledJobsOf(withBundle, options)];
    // Paths choose among the jobs of the whole run, so that their results add up.
    return { jobs: paths.length === 0 ? all : all.filter(({ files }) => files.some(isNamed)), leftOut: [] };
  }
  if (paths.length > 0) return { jobs: [...checks, ...jobsOf(tests.filter(isNamed), options)], leftOut: [] };
  if (tier.checks) return shortTier(tests, checks, options);
  const quick = chooseQuick(tests);
  return { jobs: jobsOf(quick, options), leftOut: tests.filter((file) => !quick.includes(file)) };
}

function shortTier(tests: readonly string[], checks: readonly Job[], options: PlanOptions): Plan {
  const { history } = options;
  const always = tests.filter(alwaysRuns);
  // The bundled copy is made from the files that git lists.
  const bundled = history.commit === "" ? [] : always.filter(runsBundled);
  const fromSource = always.filter((file) => !bundled.includes(file));
  const required = [...bundledJobsOf(bundled, options), ...jobsOf(fromSource, options), ...checks];
  const medium = tests.filter((file) => !alwaysRuns(file) && !isHeavy(file));
  const usual = TIME_PERMITTING.filter(({ file }) => tests.includes(file) && isHeavy(file)).map(
    // Not `filtered`: it is a failure if a renamed test leaves the job empty.
    ({ file, only }) => ({ ...jobOf([file], { ...options, filter: only }, only), filtered: false }),
  );
  // Each commit shuffles them, so that a slow machine does not always skip the same.
  usual.sort((a, b) => lot(history.commit, a.name) - lot(history.commit, b.name));
  const heavy = tests.filter((file) =>
    !alwaysRuns(file) && isHeavy(file) && !usual.some(({ name }) => name === file)
  );
  const turns = inTurns(heavy.filter(isRotated), history).map((file) => jobOf([file], options));
  const changedPages = turns.filter(({ files }) => hasChangedPage(files[0], history));
  const changedTests = turns.filter((job) =>
    !changedPages.includes(job) && history.changed.includes(job.files[0])
  );
  const wanted = [...changedPages, ...jobsOf(medium, options), ...changedTests, ...usual];
  return {
    jobs: [
      ...longestFirst(required),
      ...wanted.map((job): Job => ({ ...job, priority: "wanted" })),
      ...turns.filter((job) => !wanted.includes(job)).map((job): Job => ({ ...job, priority: "spare" })),
    ],
    leftOut: heavy.filter((file) => !isRotated(file)),
  };
}

function checksOf(tier: Tier, { commit }: History): Job[] {
  const check = (name: string, cpuSec: number, ...args: string[]): Job => (
    { name, args, files: [], cpuSec, priority: "required", needsPrograms: false }
  );
  const copies = (cpuSec: number, options: string) =>
    check(`simulate-copies ${options}`, cpuSec, "task", "simulate-copies", ...options.split(" "));
  return [
    check("types", 90, "task", "types"),
    ...tier === ALL
      ? [
        copies(300, "--first 1 --count 1000"),
        copies(300, "--first 1001 --count 1000"),
      ]
      : [
        copies(COPIES_SEC, `--first ${1 + lot(commit, "copies") % COPIES_SEEDS} --seconds ${COPIES_SEC}`),
      ],
    check("fmt", 25, "fmt", "--check"),
    check("lint", 55, "lint"),
    check("page", 15, "task", "static-page"),
    check("imports", 6, "run", "-A", "tools/imports.ts"),
  ];
}

/** The longest come first. */
function jobsOf(files: readonly string[], options: PlanOptions): Job[] {
  return longestFirst(groupsOf(files, options).map((group) => jobOf(group, options)));
}

function groupsOf(files: readonly string[], { runsFilesAlone }: PlanOptions): string[][] {
  const runsAlone = (file: string) => runsFilesAlone || file.startsWith("tests/") || isHeavy(file);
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
  return groups;
}

function bundledJobsOf(files: readonly string[], options: PlanOptions): Job[] {
  return longestFirst(files.map((file) => ({ ...jobOf([file], options, "bundled"), isBundled: true })));
}

/** A `variant` of a file's job has a name of its own, and so its own result and time. */
function jobOf(
  files: readonly string[],
  { tier, filter, withoutGuests }: PlanOptions,
  variant?: string,
): Job {
  const [first, last] = [files[0], files[files.length - 1]].map((file) => file.replace(/_test\.ts$/, ""));
  const isWithoutGuests = withoutGuests === true && GUESTS.includes(files[0]);
  let name = files.length === 1 ? files[0] : `unit tests ${first} … ${last}`;
  if (variant !== undefined) name += ` (${variant})`;
  if (isWithoutGuests) name += " (without guests)";
  return {
    name,
    args: [...TEST_ARGS, ...filter === undefined ? [] : ["--filter", filter], ...files],
    files,
    filtered: filter !== undefined,
    filter,
    cpuSec: recordedCpuSec(name, tier === ALL) ?? (isWithoutGuests ? SKIPPED_CPU_SEC : cpuSecOfAll(files)),
    priority: "required",
    needsPrograms: files.some(needsPrograms),
    isWithoutGuests,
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
