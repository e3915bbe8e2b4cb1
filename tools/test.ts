/**
 * Runs tests: `./lux9 test [PATH…] [--checks | --all] [--filter TEXT] [--list] [--verbose]`. docs/testing.md describes the tiers.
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
import { parseArgs } from "node:util";
import { sourceFiles } from "./source_files.ts";
import { readHistory } from "./test/history.ts";
import { idleCores, runInLanes } from "./test/lanes.ts";
import { plan } from "./test/plan.ts";
import { type Outcome, runJob } from "./test/run_job.ts";
import { Surroundings } from "./test/surroundings.ts";
import { ALL, NAMED, QUICK, SHORT } from "./test/tiers.ts";

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: {
    checks: { type: "boolean", default: false },
    all: { type: "boolean", default: false },
    filter: { type: "string" },
    list: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
    // For .ci/run: a file that exists while the programs that tests call are being installed, and the seconds that it has used.
    installing: { type: "string" },
    spent: { type: "string", default: "0" },
  },
});

const started = Date.now() - Number(values.spent) * 1000;
const tier = values.all ? ALL : values.checks ? SHORT : positionals.length > 0 ? NAMED : QUICK;
const { jobs, leftOut } = plan(await sourceFiles(root), {
  tier,
  paths: positionals.map((path) => relative(root, resolve(path))),
  filter: values.filter,
  history: tier === SHORT ? await readHistory(root) : { commit: "", changed: [] },
});
if (values.list) {
  for (const { name, cpuSec, isRequired } of jobs) {
    console.log(
      `${String(Math.round(cpuSec)).padStart(4)} s  ${name}${isRequired ? "" : " (if time allows)"}`,
    );
  }
  printLeftOut();
  Deno.exit(0);
}

const surroundings = await Surroundings.before();
const outcomes = await runInLanes(jobs, {
  tier,
  started,
  cores: navigator.hardwareConcurrency,
  idleCores: idleCores(),
  isInstalling: () => values.installing !== undefined && existsSync(values.installing),
  print: console.log,
  async run(job, signal) {
    console.log(`start ${job.name}`);
    const outcome = await runJob(job, { root, many: tier === ALL, signal, ...surroundings.forJob() });
    report(outcome);
    return outcome;
  },
});
const problems = await surroundings.after();
// A job that was stopped had no chance to clean up.
if (outcomes.some(({ wasStopped }) => wasStopped)) problems.forEach((problem) => console.log(problem));
else outcomes.push({ name: "left behind", passed: 0, skips: [], failures: problems, output: "" });
summarize(outcomes);

function report({ name, passed, failures, skips, output, elapsedMs = 0, cpuMs = 0 }: Outcome): void {
  const counts = [`${passed} passed`];
  if (failures.length > 0) counts.push(`${failures.length} failed`);
  if (skips.length > 0) counts.push(`${skips.length} skipped`);
  if (failures.length > 0 || values.verbose) console.log(output.trimEnd());
  console.log(
    `${failures.length > 0 ? "FAIL " : "ok   "} ${name}: ${counts.join(", ")} (${
      seconds(elapsedMs)
    }, processor ${seconds(cpuMs)})`,
  );
}

function summarize(outcomes: readonly Outcome[]): never {
  const skips = outcomes.flatMap((outcome) => outcome.skips);
  const failures = outcomes.flatMap(({ name, failures }) => failures.map((failure) => `${name}: ${failure}`));
  const passed = outcomes.reduce((sum, outcome) => sum + outcome.passed, 0);
  printLeftOut();
  console.log("");
  for (const skip of skips) console.log(`SKIP ${skip}`);
  for (const failure of failures) console.log(`FAIL ${failure}`);
  const cpuMs = outcomes.reduce((sum, outcome) => sum + (outcome.cpuMs ?? 0), 0);
  console.log(`${seconds(Date.now() - started)} in all, ${seconds(cpuMs)} of processor time`);
  console.log(`${passed} passed, ${failures.length} failed, ${skips.length} skipped`);
  Deno.exit(failures.length > 0 || passed === 0 ? 1 : 0);
}

function printLeftOut(): void {
  if (leftOut.length === 0) return;
  console.log(`\nThis tier leaves out ${leftOut.length} files. Name them, or run everything with --all:`);
  for (const [folder, files] of Map.groupBy(leftOut, dirname)) {
    console.log(`  ${folder}/: ${files.map((file) => relative(folder, file)).join(" ")}`);
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
