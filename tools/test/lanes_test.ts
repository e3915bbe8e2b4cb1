import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { until } from "../../tests/support/slowness.ts";
import { type LaneOptions, runInLanes } from "./lanes.ts";
import type { Job } from "./plan.ts";
import { type Outcome, runJob, type Stop } from "./run_job.ts";
import { processesWith } from "./surroundings.ts";

const NO_LIMITS = { budgetMs: Infinity, deadlineMs: Infinity, jobMsMax: Infinity };

function job(name: string, more: Partial<Job> = {}): Job {
  return { name, args: [], files: [name], cpuSec: 0, priority: "wanted", needsPrograms: false, ...more };
}

const passed = ({ name }: Job): Outcome => ({ name, passed: 1, skips: [], failures: [], output: "" });

function run(jobs: readonly Job[], options: Partial<LaneOptions>): Promise<Outcome[]> {
  return runInLanes(jobs, {
    tier: NO_LIMITS,
    started: Date.now(),
    cores: 2,
    idleCores: () => 0,
    isInstalling: () => false,
    print() {},
    run: (job) => Promise.resolve(passed(job)),
    ...options,
  });
}

/** Runs jobs that never end by themselves, and says for each whether its stop was a failure. */
async function stops(jobs: readonly Job[], tier: LaneOptions["tier"]): Promise<Record<string, boolean>> {
  const found: Record<string, boolean> = {};
  const lines: string[] = [];
  await run(jobs, {
    tier,
    print: (line) => lines.push(line),
    async run(job, signal) {
      await new Promise((done) => signal.addEventListener("abort", done));
      found[job.name] = (signal.reason as Stop).isFailure;
      return passed(job);
    },
  });
  assert.deepEqual(lines.map((line) => line.split(":")[0]), jobs.map(({ name }) => `stop  ${name}`));
  return found;
}

Deno.test("runInLanes: a job that would outlast the budget is a named skip, unless it is required or spare", async () => {
  const jobs = [
    job("long", { cpuSec: 600 }),
    job("spare", { cpuSec: 600, priority: "spare" }),
    job("short"),
    job("must", { cpuSec: 600, priority: "required" }),
  ];
  const outcomes = await run(jobs, { tier: { ...NO_LIMITS, budgetMs: 600_000 } });
  assert.deepEqual(outcomes.filter(({ passed }) => passed > 0).map(({ name }) => name), ["short", "must"]);
  assert.deepEqual(outcomes.flatMap(({ skips, failures }) => [...skips, ...failures]), [
    "long: no time was left for it on this machine",
  ]);
});

Deno.test("runInLanes: the deadline names what still runs, and fails a required job; the hard limit fails any", async () => {
  const jobs = [job("may"), job("must", { priority: "required" })];
  const [atDeadline, atLimit] = await Promise.all([
    stops(jobs, { ...NO_LIMITS, deadlineMs: 900 }),
    stops(jobs, { ...NO_LIMITS, jobMsMax: 1 }),
  ]);
  assert.deepEqual(atDeadline, { may: false, must: true });
  assert.deepEqual(atLimit, { may: true, must: true });
});

Deno.test("runInLanes: jobs that need no programs run while these are installed", async () => {
  const order: string[] = [];
  await run([job("mount", { needsPrograms: true }), job("unit")], {
    isInstalling: () => order.length === 0,
    run: (job) => Promise.resolve(passed(job)).finally(() => order.push(job.name)),
  });
  assert.deepEqual(order, ["unit", "mount"]);
});

Deno.test("runInLanes: a job that only waits does not keep the next one from an idle core", async () => {
  const second = Promise.withResolvers<void>();
  let looks = 0;
  await run([job("waits"), job("works")], {
    cores: 1,
    idleCores: () => ++looks,
    async run(job) {
      if (job.name === "works") second.resolve();
      await second.promise;
      assert.ok(looks > 0);
      return passed(job);
    },
  });
});

Deno.test("runInLanes: an idle moment starts a short job, and a long one waits for a core of its own", async () => {
  const second = Promise.withResolvers<void>();
  const order: string[] = [];
  await run([job("guest", { cpuSec: 900 }), job("other guest", { cpuSec: 600 }), job("short")], {
    cores: 1,
    idleCores: () => 1,
    async run(job) {
      if (order.push(job.name) === 2) second.resolve();
      await second.promise;
      return passed(job);
    },
  });
  assert.deepEqual(order, ["guest", "short", "other guest"]);
});

Deno.test("runJob: a stopped job ends with all that it started, and keeps the failures that it had", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(
      `${folder}/hangs_test.ts`,
      `Deno.test("wrong", () => { throw new Error("no"); });
      Deno.test("hangs", async () => {
        await new Promise((done) => setTimeout(done, 200));
        await new Deno.Command("sleep", { args: ["600"] }).output();
      });`,
    );
    const mark = { name: "LUX9_TEST_STOPPED", value: crypto.randomUUID() };
    const stopper = new AbortController();
    const hanging = job("hangs_test.ts", { args: ["test", "-A", "--no-check", "hangs_test.ts"] });
    const ended = runJob(hanging, {
      root: folder,
      temporary: folder,
      mark,
      many: false,
      signal: stopper.signal,
    });
    const commands = async () => (await processesWith(mark.name, mark.value)).map(({ command }) => command);
    await until(
      "the test hangs",
      async () => (await commands()).some((command) => command.endsWith("sleep 600")),
      30_000,
    );
    stopper.abort({ reason: "was too slow", isFailure: true } satisfies Stop);
    const { failures, output } = await ended;
    assert.deepEqual(failures, ["wrong", "was ended, as it was too slow"]);
    assert.match(output, /still running: .*sleep 600/);
    await until("all have ended", async () => (await commands()).length === 0);
  }));
