/** Turns the repository's files into the jobs of a tier. */
import { chooseQuick } from "./quick.ts";
import { ALL, bootsGuest, CI, isSlow, PART_CPU_SEC_MAX, QUICK, type Tier } from "./tiers.ts";
import { cpuSecOf } from "./times.ts";

/** One process of the suite. */
export interface Job {
  readonly name: string;
  /** Arguments of `deno`. */
  readonly args: readonly string[];
  /** The test files in it; a check has none and counts as one test. */
  readonly files: readonly string[];
  /** Only tests with this text in their names run. The others are not asked for, and so are no skips. */
  readonly filter?: string;
  /** The processor time that it is expected to take. */
  readonly cpuSec: number;
  /** It runs in a copy of the checkout that has bundled modules. */
  readonly isBundled?: boolean;
}

export interface PlanOptions {
  readonly tier: Tier;
  /** Limits the tier to these files and folders, relative to the repository. */
  readonly paths: readonly string[];
  readonly filter?: string;
  /** Whether every job tests the bundled program, or none. By default the tier decides. */
  readonly bundled?: boolean;
  readonly withoutGuests?: boolean;
  /** Unit tests share no process, so that each file's time can be measured. */
  readonly runsFilesAlone?: boolean;
}

/** Unit tests share a process, as each costs some 0.3 s to start. What is in one process has one core. */
const UNIT_FILES_MAX = 12;
const UNIT_CPU_SEC_MAX = 15;

/** -A as in the launcher: what uses FFI can do anything. Only the source has its types checked. */
const TEST_ARGS = ["test", "-A", "--no-check", "--cached-only", "--no-prompt"];
/**
 * Both flags save processor time in isolates that a test soon ends. V8 waits ten times as long before it optimises Automerge,
 * and does not collect a young heap again and again while it loads the modules.
 */
const V8_ARGS = ["--v8-flags=--wasm-tiering-budget=130000000,--min-semi-space-size=16"];
const BUNDLED_ARGS = ["--preload=./tools/test/bundled_workers.ts"];

/** The checks, then the tests in the order of their paths, and last those that boot a guest. */
export function plan(sources: readonly string[], options: PlanOptions): Job[] {
  const { tier, paths, withoutGuests } = options;
  const isNamed = (file: string) => paths.length === 0 || paths.some((path) => isAtOrBelow(file, path));
  const files = filesOf(tier, sources.filter((file) => file.endsWith("_test.ts")));
  const ordered = [
    ...files.filter((file) => !bootsGuest(file)),
    ...withoutGuests ? [] : files.filter(bootsGuest),
  ];
  // --all keeps results by the names of jobs. So there, paths choose among the jobs of the whole run.
  const groups = groupsOf(tier === ALL ? ordered : ordered.filter(isNamed), options);
  const jobs = groups.filter((group) => group.some(isNamed)).map((group) => jobOf(group, options));
  return tier.checks && paths.length === 0 ? [...checksOf(tier), ...jobs] : jobs;
}

/** Cuts the jobs of `--all` into runs of neighbours. Guests get parts of their own, so leaving them out changes no other part. */
export function partsOf(jobs: readonly Job[]): Job[][] {
  const hasGuest = (job: Job) => job.files.some(bootsGuest);
  const parts: Job[][] = [];
  for (const job of jobs) {
    const last = parts.at(-1);
    const fits = last !== undefined && hasGuest(last[0]) === hasGuest(job) &&
      cpuSecOfJobs([...last, job]) <= PART_CPU_SEC_MAX;
    if (fits) last.push(job);
    else parts.push([job]);
  }
  return parts;
}

export function cpuSecOfJobs(jobs: readonly Job[]): number {
  return jobs.reduce((sum, { cpuSec }) => sum + cpuSec, 0);
}

function filesOf(tier: Tier, tests: readonly string[]): readonly string[] {
  if (tier === QUICK) return chooseQuick(tests);
  return tier === CI ? tests.filter((file) => !isSlow(file)) : tests;
}

function checksOf(tier: Tier): Job[] {
  const check = (name: string, cpuSec: number, ...args: string[]): Job => ({ name, args, files: [], cpuSec });
  const copies = (cpuSec: number, options: string) =>
    check(`simulate copies ${options}`, cpuSec, "task", "simulate", "copies", ...options.split(" "));
  const simulations = tier === ALL
    ? [copies(300, "--first 1 --count 1000"), copies(300, "--first 1001 --count 1000")]
    : [copies(17, "--first 1001 --count 25")];
  return [
    check("types", 130, "task", "static", "types"),
    check("fmt", 25, "task", "static", "fmt"),
    check("lint", 55, "task", "static", "lint"),
    check("page", 15, "task", "static", "page"),
    check("imports", 6, "task", "static", "imports"),
    ...simulations,
  ];
}

function groupsOf(files: readonly string[], { tier, runsFilesAlone }: PlanOptions): string[][] {
  const runsAlone = (file: string) => runsFilesAlone || file.startsWith("tests/") || isSlow(file);
  const groups: string[][] = [];
  for (const file of files) {
    const last = groups.at(-1);
    const fits = last !== undefined && !runsAlone(file) && !runsAlone(last[0]) &&
      last.length < UNIT_FILES_MAX && cpuSecOfFiles([...last, file], tier) <= UNIT_CPU_SEC_MAX;
    if (fits) last.push(file);
    else groups.push([file]);
  }
  return groups;
}

function jobOf(files: readonly string[], { tier, filter, bundled }: PlanOptions): Job {
  const [first, last] = [files[0], files[files.length - 1]].map((file) => file.replace(/_test\.ts$/, ""));
  const isBundled = bundled ?? runsBundled(files[0], tier);
  return {
    name: files.length === 1 ? files[0] : `unit tests ${first} … ${last}`,
    args: [
      ...TEST_ARGS,
      ...V8_ARGS,
      ...isBundled ? BUNDLED_ARGS : [],
      ...filter === undefined ? [] : ["--filter", filter],
      ...files,
    ],
    files,
    filter,
    cpuSec: cpuSecOfFiles(files, tier),
    isBundled,
  };
}

/**
 * Users install the bundled program, and its nodes, commands and Workers start faster. So CI tests that form.
 * `--all` tests the source, except that the manual and the mesh load every part of the bundle once.
 */
function runsBundled(file: string, tier: Tier): boolean {
  return tier === CI || tier === ALL && /^tests\/(docs|mesh)\//.test(file);
}

function cpuSecOfFiles(files: readonly string[], tier: Tier): number {
  return files.reduce((sum, file) => sum + cpuSecOf(file, tier === ALL), 0);
}

function isAtOrBelow(file: string, path: string): boolean {
  return path === "" || file === path || file.startsWith(path + "/");
}
