/** A Python translator on a real node: `./lux9 task bench-python [--rounds N]`. Building the interpreter is not measured. */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { mustRun } from "../../interop/command.ts";
import { computingNode } from "../../translators/computing_node.ts";
import { preparePython } from "../../translators/python_home.ts";
import { median, table } from "../report.ts";
import { LAUNCHER } from "../../../os/mod.ts";

const OUTPUT = "/x/shout/data/input";
const POLL_MS = 50;
const WAIT_MS_MAX = 120_000;
const RUNS_PER_ROUND = 20;
/** The node reads a module again at each use while its file is so new that another edit could have the same time. */
const SETTLE_MS = 3000;

const { values } = parseArgs({ args: Deno.args, options: { rounds: { type: "string", default: "7" } } });
const rounds = Number(values.rounds);
await using running = await computingNode([], { prepare: preparePython });
const { node, tree } = running;
const script = `${node.home}/shout.py`;
const translator = ["--home", node.home, "translator"];
let version = 0;
await tree.writeFile("/data/input", "hello");

const byInstall = await medianMs(rounds, async () => {
  await saveEdit();
  await mustRun(LAUNCHER, [...translator, "install", script], { timeoutMs: WAIT_MS_MAX });
  await awaitOutput();
});
const byDev = await measureDev();
await pause(SETTLE_MS);
// A new argument for each run keeps the cache of results out of it.
const warm = await medianMs(rounds * RUNS_PER_ROUND, async (i) => {
  assert.equal(await tree.readText(`/x/shout:run=${i}/data/input`), `HELLO ${version}`);
});
// The program itself, as python3 may be a slow wrapper.
const python = (await mustRun("python3", ["-c", "import sys; print(sys.executable)"])).trim();
const start = await medianMs(
  rounds * RUNS_PER_ROUND,
  () => new Deno.Command(python, { args: ["-c", "pass"] }).output(),
);

console.log(table(["work", "median"], [
  ["from saving an edit to its output, with `translator dev`", byDev],
  ["the same with `translator install`", byInstall],
  ["a warm run on a small input, read over 9P", warm],
  ["`python3 -c pass`", start],
]));

async function measureDev(): Promise<string> {
  await using _dev = new Deno.Command(LAUNCHER, { args: [...translator, "dev", script], stdout: "null" })
    .spawn();
  return await medianMs(rounds, async () => {
    await saveEdit();
    await awaitOutput();
  });
}

function saveEdit(): Promise<void> {
  return Deno.writeTextFile(
    script,
    `def translate(input, parameters):\n    return input.text().upper() + " ${++version}"\n`,
  );
}

async function awaitOutput(): Promise<void> {
  const deadline = AbortSignal.timeout(WAIT_MS_MAX);
  while (await tree.readText(OUTPUT) !== `HELLO ${version}`) {
    await pause(POLL_MS, undefined, { signal: deadline });
  }
}

/** One more run comes first, and does not count. */
async function medianMs(count: number, work: (i: number) => Promise<unknown>): Promise<string> {
  const times: number[] = [];
  for (let i = 0; i <= count; i++) {
    const startedAt = performance.now();
    await work(i);
    times.push(performance.now() - startedAt);
  }
  return `${+median(times.slice(1)).toPrecision(3)} ms`;
}
