/** Compares this checkout with a commit on the headline rows, so that a slowdown is seen when it is made. */
import { parseArgs } from "node:util";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { Lab } from "../../mesh/lab.ts";
import { networkMissing } from "../../mesh/network.ts";
import { releaseMissing, unpackRelease } from "../../released/program.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { untilIdle } from "../idle.ts";
import { buildLoad9p, load9p } from "../load9p.ts";
import { cpuName, median, table } from "../report.ts";
import { ROWS, type Turn } from "./rows.ts";
import { LAUNCHER } from "../../../os/mod.ts";

/** A row is marked if each of its rounds is below this part of the commit's speed. */
const SLOWER = 0.9;
const USAGE = "Usage: ./lux9 task bench against COMMIT [--rounds N] [--only TEXT]...";

interface Sample {
  readonly ms: number;
  /** Of the nodes until they are idle, and of the commands. */
  readonly processorMs: number;
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: "string", default: "3" },
    only: { type: "string", multiple: true, default: [""] },
  },
});
const rounds = Number(values.rounds);
const rows = Object.entries(ROWS).filter(([title]) => values.only.some((text) => title.includes(text)));
if (positionals.length !== 1 || !Number.isInteger(rounds) || rounds < 1) fail(USAGE);
if (rows.length === 0) fail(`No row has "${values.only}". The rows are:\n${Object.keys(ROWS).join("\n")}`);
const missing = await releaseMissing(positionals[0]) ?? await networkMissing();
if (missing !== undefined) fail(`bench against ${missing}`);
const commit = await sh('git -C "$1" rev-parse --short "$2^{commit}"', import.meta.dirname!, positionals[0]);

await inFolder(async (top) => {
  const program = await buildLoad9p(top);
  await using before = await startNodes(await unpackRelease(commit, top));
  await using now = await startNodes(LAUNCHER);
  const lines: string[][] = [];
  for (const [number, [title, row]] of rows.entries()) {
    const samples = new Map<Lab, Sample[]>([[before, []], [now, []]]);
    // Round 0 fills the caches of Deno and wasmtime, and is not counted.
    for (let round = 0; round <= rounds; round++) {
      for (const lab of round % 2 === 0 ? [before, now] : [now, before]) {
        const name = `row${number}-${round}`;
        const solo = lab.node("solo");
        const folder = `${lab.network.folder}/${name}`;
        await Deno.mkdir(folder);
        const time: Turn["time"] = async (act) => {
          await sh('sync -f "$1"', folder);
          await Promise.all([before, now].flatMap(pidsOf).map(untilIdle));
          const sample = await measure(lab, act);
          if (round > 0) samples.get(lab)!.push(sample);
        };
        const load: Turn["load"] = (words, { node } = solo) =>
          load9p(program, { address: node.socket, aname: "/" }, words.split(" "));
        await row({
          solo,
          pair: [lab.node("alpha"), lab.node("beta")],
          network: lab.network,
          name,
          folder,
          load,
          time,
        });
      }
    }
    lines.push([title, ...cellsOf(samples.get(before)!, samples.get(now)!)]);
    console.error(lines.at(-1)!.join("  "));
  }
  console.log(`${cpuName()}, medians of ${rounds} interleaved rounds. Above 1 is faster than ${commit}.\n`);
  console.log(table(["ms (processor)", commit, "this checkout", "speed (range)"], lines));
});

async function startNodes(launcher: string): Promise<Lab> {
  const lab = await Lab.start(["alpha", "beta", "solo"], { launcher });
  try {
    const [alpha, beta, solo] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await Deno.mkdir(`${lab.network.folder}/host`);
    await solo.run("serve", `${lab.network.folder}/host`, "/host");
    return lab;
  } catch (thrown) {
    await lab[Symbol.asyncDispose]();
    throw thrown;
  }
}

async function measure(lab: Lab, act: () => Promise<unknown>): Promise<Sample> {
  const usedMs = () => cpuMsOf([Deno.pid, ...pidsOf(lab)].map((pid) => ({ pid, command: "" })));
  const used = await usedMs();
  const began = performance.now();
  await act();
  const ms = performance.now() - began;
  await Promise.all(pidsOf(lab).map(untilIdle));
  return { ms, processorMs: await usedMs() - used };
}

function pidsOf(lab: Lab): number[] {
  return lab.nodes.flatMap((one) => one.isRunning ? [one.node.pid] : []);
}

function cellsOf(before: readonly Sample[], now: readonly Sample[]): string[] {
  const middle = (all: readonly Sample[], key: keyof Sample) => median(all.map((one) => one[key])).toFixed(0);
  const speeds = before.map(({ ms }, i) => ms / now[i].ms);
  const least = Math.min(...speeds);
  const most = Math.max(...speeds);
  return [
    ...[before, now].map((all) => `${middle(all, "ms")} (${middle(all, "processorMs")})`),
    `${median(speeds).toFixed(2)} (${least.toFixed(2)} to ${most.toFixed(2)})${
      most < SLOWER ? " SLOWER" : ""
    }`,
  ];
}

function fail(message: string): never {
  console.error(message);
  Deno.exit(2);
}
