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
import { readHistory } from "./test/history.ts";
import { idleCores, runInLanes } from "./test/lanes.ts";
import { partOf, plan } from "./test/plan.ts";
import {
  printJobs,
  printLatestResults,
  printLeftOut,
  printOutcome,
  printTimes,
  printTotals,
} from "./test/report.ts";
import { hasPassed, type LatestResults, latestResultsOf, readResults, saveResult } from "./test/results.ts";
import { runJob } from "./test/run_job.ts";
import { Surroundings } from "./test/surroundings.ts";
import { ALL, NAMED, QUICK, SHORT } from "./test/tiers.ts";
import { recordTimes } from "./test/times.ts";

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const { values, positionals } = readArguments(Deno.args);

const [part, parts] = /^(\d{1,4})\/(\d{1,4})$/.exec(values.part)?.slice(1).map(Number) ?? [];
if (!(part >= 1 && part <= parts)) {
  console.error(`--part takes K/N with K from 1 to N, such as 2/4, not ${values.part}`);
  Deno.exit(2);
}
if (values.record && values.filter !== undefined) {
  console.error("--record measures whole files, so leave out --filter");
  Deno.exit(2);
}
const started = Date.now() - Number(values.spent) * 1000;
const tier = values.all || values.summary
  ? ALL
  : values.checks
  ? SHORT
  : positionals.length > 0 || values.bundled
  ? NAMED
  : QUICK;
const sources = await sourceFiles(root);
const history = tier.checks ? await readHistory(root) : { commit: "", changed: [], version: "" };
const paths = positionals.map((path) => relative(root, resolve(path)));
const withoutGuests = values["no-guests"];
const planned = plan(sources, {
  tier,
  paths,
  filter: values.filter,
  history,
  bundled: values.bundled,
  withoutGuests,
  // The jobs of --all stay as they are, since its results are kept by their names.
  runsFilesAlone: values.record && tier !== ALL,
});
const jobs = partOf(planned.jobs, part, parts);
if (values.list) {
  printJobs(jobs);
  printLeftOut(planned);
  Deno.exit(0);
}

const { version } = history;
const resultsFile = `${root}/.lux9/test-results.jsonl`;
const keepsResults = tier === ALL && values.filter === undefined && version !== "";
const standing = (of = plan(sources, { tier, paths: [], history, withoutGuests }).jobs) =>
  latestResultsOf(of.map(({ name }) => name), readResults(resultsFile), version);
if (values.summary) {
  const all = standing();
  for (const line of all.notRun) console.log(`NOT RUN ${line}`);
  if (values.record) recordTimes(all.results, true);
  printLatestResults(all, version, withoutGuests);
  Deno.exit(printTotals(all.results) && all.notRun.length === 0 ? 0 : 1);
}
const earlier = keepsResults && !values.again ? standing(jobs).results.filter(hasPassed) : [];
if (earlier.length > 0) console.log(`${earlier.length} jobs have passed at ${version}; --again repeats them`);

/** Made for the first job that needs it, when .ci/run has installed the programs that the copy links to. */
let bundledRoot: Promise<string> | undefined;
const surroundings = await Surroundings.before();
const outcomes = await runInLanes(jobs.filter((job) => !earlier.some(({ name }) => name === job.name)), {
  tier,
  started,
  cores: navigator.hardwareConcurrency,
  idleCores: idleCores(),
  isInstalling: () => values.installing !== undefined && existsSync(values.installing),
  print: console.log,
  async run(job, signal) {
    console.log(`start ${job.name}${job.seed ? `, seed of this commit ${job.seed}` : ""}`);
    const jobRoot = job.isBundled ? await (bundledRoot ??= bundledCheckout(root)) : root;
    const outcome = await runJob(job, {
      root: jobRoot,
      many: tier === ALL,
      signal,
      ...surroundings.forJob(),
    });
    printOutcome(outcome, values.verbose);
    if (keepsResults) saveResult(resultsFile, { ...outcome, version });
    return outcome;
  },
});
const problems = await surroundings.after();
// A job that was stopped had no chance to clean up.
if (outcomes.some(({ wasStopped }) => wasStopped)) problems.forEach((problem) => console.log(problem));
else outcomes.push({ name: "left behind", passed: 0, skips: [], failures: problems, output: "" });
const withoutTurn = jobs.filter(({ name, priority }) =>
  priority === "spare" && !outcomes.some((outcome) => outcome.name === name)
);
printLeftOut({ jobs, leftOut: [...planned.leftOut, ...withoutTurn.flatMap(({ files }) => files)].sort() });
printTimes(outcomes, Date.now() - started);
if (keepsResults) printLatestResults(standing(), version, withoutGuests);
if (values.record && keepsResults) recordIfComplete(standing());
else if (values.record) recordTimes(outcomes, tier === ALL);
Deno.exit(printTotals([...earlier, ...outcomes]) ? 0 : 1);

/** Recording changes a file of the checkout, and so the version. An unfinished run of --all could then not resume. */
function recordIfComplete({ results, notRun }: LatestResults): void {
  if (notRun.length === 0 && results.every(hasPassed)) recordTimes(results, true);
  else console.log("The times are recorded once every job has passed, or now by --summary --record");
}
