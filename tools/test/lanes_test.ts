import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { until } from "../../tests/support/slowness.ts";
import { type LaneOptions, runInLanes } from "./lanes.ts";
import type { Job } from "./plan.ts";
import { type Outcome, runJob } from "./run_job.ts";
import { processesWith } from "./surroundings.ts";

function job(name: string, more: Partial<Job> = {}): Job {
  return { name, args: [], files: [name], cpuSec: 0, ...more };
}

const passed = ({ name }: Job): Outcome => ({ name, passed: 1, skips: [], failures: [], output: "" });

function run(jobs: readonly Job[], options: Partial<LaneOptions>): Promise<Outcome[]> {
  return runInLanes(jobs, {
    cores: 2,
    isInstalling: () => false,
    run: (job) => Promise.resolve(passed(job)),
    ...options,
  });
}

Deno.test("runInLanes: every job runs, the longest first", async () => {
  const outcomes = await run([job("short"), job("long", { cpuSec: 9000 })], { cores: 1 });
  assert.deepEqual(outcomes.map(({ name }) => name), ["long", "short"]);
});

Deno.test("runInLanes: only checks run while programs are installed", async () => {
  const order: string[] = [];
  await run([job("mount"), job("lint", { files: [] })], {
    isInstalling: () => order.length === 0,
    run: (job) => Promise.resolve(passed(job)).finally(() => order.push(job.name)),
  });
  assert.deepEqual(order, ["lint", "mount"]);
});

Deno.test("runInLanes: two jobs share a core, and a long one has it alone", async () => {
  const running = new Set<string>();
  const seen: string[] = [];
  await run([job("guest", { cpuSec: 900 }), job("a"), job("b"), job("c")], {
    cores: 1,
    async run(job) {
      seen.push([...running.add(job.name)].join("+"));
      await new Promise((done) => setTimeout(done));
      running.delete(job.name);
      return passed(job);
    },
  });
  assert.deepEqual(seen, ["guest", "a", "a+b", "b+c"]);
});

Deno.test("runJob: a job that hangs fails, ends with all that it started, and keeps the failures that it had", () =>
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
      form: "short",
      signal: stopper.signal,
    });
    const commands = async () => (await processesWith(mark.name, mark.value)).map(({ command }) => command);
    await until(
      "the test hangs",
      async () => (await commands()).some((command) => command.endsWith("sleep 600")),
      30_000,
    );
    stopper.abort();
    const { failures, output } = await ended;
    assert.deepEqual(failures, ["wrong", "was ended, as it reached the time limit of one job"]);
    assert.match(output, /still running: .*sleep 600/);
    await until("all have ended", async () => (await commands()).length === 0);
  }));
