/**
 * Runs tests. `./lux9 test --help` lists the options, and docs/design/testing.md describes the tiers.
 *
 * Each file of tests/ runs in a process of its own, and unit tests, which stand beside the code, some files together. The last line is
 * `N passed, N failed, N skipped`, and the code is 1 where anything failed.
 *
 * A test that cannot run here is skipped, with its reason: a line `SKIP NAME: REASON` on standard output, where NAME
 * is the test's name. If that test then passes, or is ignored, it counts as skipped.
 */
import { existsSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "./source_files.ts";
import { readArguments } from "./test/arguments.ts";
import { bundledCheckout } from "./test/bundled_checkout.ts";
import { runInLanes } from "./test/lanes.ts";
import { type Job, partsOf, plan } from "./test/plan.ts";
import {
  printHeading,
  printJobs,
  printLatestResults,
  printOutcome,
  printTimes,
  printTotals,
} from "./test/report.ts";
import { hasPassed, type LatestResults, latestResultsOf, readResults, saveResult } from "./test/results.ts";
import { type Outcome, runJob } from "./test/run_job.ts";
import { Surroundings } from "./test/surroundings.ts";
import { ALL, CI, NAMED, QUICK, type Tier } from "./test/tiers.ts";
import { recordTimes } from "./test/times.ts";
import { versionUnderTest } from "./test/version.ts";

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const { values, positionals } = readArguments(Deno.args);
const started = Date.now();
const tier = chosenTier();
const withoutGuests = values["no-guests"];
if (values.record && (values.filter !== undefined || tier === NAMED)) {
  refuse("--record measures whole files as --ci or --all runs them, so give one of these, and no --filter");
}

const sources = await sourceFiles(root);
const version = await versionUnderTest(root);
const jobs = plan(sources, {
  tier,
  paths: positionals.map((path) => relative(root, resolve(path))),
  filter: values.filter,
  // The bundled copy is made from the files that git lists.
  bundled: version === "" ? false : values.bundled,
  withoutGuests,
  // The jobs of --all stay as they are, since its results are kept by their names.
  runsFilesAlone: values.record && tier !== ALL,
});
const parts = chosenParts();
if (values.list) {
  for (const [title, part] of parts) {
    printHeading(title, part);
    printJobs(part);
  }
  Deno.exit(0);
}

const resultsFile = `${root}/.lux9/test-results.jsonl`;
const keepsResults = tier === ALL && values.filter === undefined && version !== "";
if (values.summary) {
  const all = standing();
  for (const line of all.notRun) console.log(`NOT RUN ${line}`);
  if (values.record) recordTimes(all.results, true);
  printLatestResults(all, version, withoutGuests);
  Deno.exit(printTotals(all.results) && all.notRun.length === 0 ? 0 : 1);
}
const earlier = keepsResults && !values.again
  ? standing([...parts.values()].flat()).results.filter(hasPassed)
  : [];
if (earlier.length > 0) console.log(`${earlier.length} jobs have passed at ${version}; --again repeats them`);

/** Made for the first job that needs it, when .ci/run has installed the programs that the copy links to. */
let bundledRoot: Promise<string> | undefined;
const surroundings = await Surroundings.before();
const outcomes: Outcome[] = [];
for (const [title, part] of parts) {
  printHeading(title, part);
  const left = part.filter((job) => !earlier.some(({ name }) => name === job.name));
  outcomes.push(
    ...await runInLanes(left, {
      cores: navigator.hardwareConcurrency,
      isInstalling: () => values.installing !== undefined && existsSync(values.installing),
      run,
    }),
  );
}
const problems = await surroundings.after();
// A job that was stopped had no chance to clean up.
if (outcomes.some(({ wasStopped }) => wasStopped)) problems.forEach((problem) => console.log(problem));
else outcomes.push({ name: "left behind", passed: 0, skips: [], failures: problems, output: "" });
printTimes(outcomes, Date.now() - started);
if (keepsResults) printLatestResults(standing(), version, withoutGuests);
if (values.record && keepsResults) recordIfComplete(standing());
else if (values.record) recordTimes(outcomes, tier === ALL);
Deno.exit(printTotals([...earlier, ...outcomes]) ? 0 : 1);

function chosenTier(): Tier {
  if (values.all || values.summary) return ALL;
  if (values.ci) return CI;
  return positionals.length > 0 ? NAMED : QUICK;
}

/** The jobs to run, by the title of their part. Only a whole run of --all has several. */
function chosenParts(): Map<string, readonly Job[]> {
  if (tier !== ALL || positionals.length > 0) {
    if (values.part !== undefined) refuse("--part needs --all, and takes no paths");
    return new Map([["This run", jobs]]);
  }
  const all = partsOf(jobs).map((part, index) => [`Part ${index + 1}`, part] as const);
  if (values.part === undefined) return new Map(all);
  const chosen = all[Number(values.part) - 1];
  if (chosen === undefined) refuse(`--part takes a number from 1 to ${all.length}, not ${values.part}`);
  return new Map([chosen]);
}

async function run(job: Job): Promise<Outcome> {
  console.log(`start ${job.name}`);
  const outcome = await runJob(job, {
    root: job.isBundled ? await (bundledRoot ??= bundledCheckout(root)) : root,
    form: tier.form,
    signal: AbortSignal.timeout(tier.jobMsMax),
    ...surroundings.forJob(),
  });
  printOutcome(outcome, values.verbose);
  if (keepsResults) saveResult(resultsFile, { ...outcome, version });
  return outcome;
}

/** The saved results of these jobs at this version. */
function standing(of: readonly Job[] = plan(sources, { tier, paths: [], withoutGuests })): LatestResults {
  return latestResultsOf(of.map(({ name }) => name), readResults(resultsFile), version);
}

/** Recording changes a file of the checkout, and so the version. An unfinished run of --all could then not resume. */
function recordIfComplete({ results, notRun }: LatestResults): void {
  if (notRun.length === 0 && results.every(hasPassed)) recordTimes(results, true);
  else console.log("The times are recorded once every job has passed, or now by --summary --record");
}

function refuse(message: string): never {
  console.error(message);
  Deno.exit(2);
}
