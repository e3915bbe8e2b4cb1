/** The bundled program next to the source: a node's start, a command, the first share, and a mesh node's own memory. */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";
import { bundledCheckout } from "../../tools/test/bundled_checkout.ts";
import { Lab } from "../mesh/lab.ts";
import { until } from "../support/slowness.ts";
import { cpuName, median, publish, table } from "./report.ts";

/** A node rests so long before its memory is read, so that idle Workers have exited. */
const REST_MS = 5000;

const { values: { rounds } } = parseArgs({ options: { rounds: { type: "string", default: "5" } } });
const bundledLauncher = `${await bundledCheckout(PROGRAM_ROOT)}/lux9`;

// One round fills Deno's caches, and is not counted.
await measure(LAUNCHER);
const names = Object.keys(await measure(bundledLauncher));
const fromSource: Record<string, number>[] = [];
const fromBundle: Record<string, number>[] = [];
for (let round = 0; round < Number(rounds); round++) {
  fromSource.push(await measure(LAUNCHER));
  fromBundle.push(await measure(bundledLauncher));
}
const rows = names.map((name) => {
  const source = median(fromSource.map((figures) => figures[name]));
  const bundled = median(fromBundle.map((figures) => figures[name]));
  return [name, source.toFixed(0), bundled.toFixed(0), (bundled / source).toFixed(2)];
});
const text = `${cpuName()}, medians of ${rounds} interleaved rounds.\n\n` +
  table(["", "source", "bundled", "ratio"], rows);
console.log(text);
if (Deno.args.length === 0) await publish("bench-bundled", text);

/** One round with two new nodes, each in a network namespace. */
async function measure(launcher: string): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  await using lab = await Lab.start(["alpha", "beta"], { launcher });
  const [alpha, beta] = lab.nodes;

  async function time(name: string, work: () => Promise<unknown>): Promise<void> {
    const usedBefore = processorMs(lab);
    const began = performance.now();
    await work();
    figures[`${name}, elapsed ms`] = performance.now() - began;
    figures[`${name}, processor ms`] = processorMs(lab) - usedBefore;
  }

  await beta.stop();
  await time("node start", () => beta.start());
  figures["own memory after the start, MB"] = ownMegabytes(beta.node.pid);

  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await lab.allMeet();
  await sleep(REST_MS);
  figures["own memory in a mesh, MB"] = ownMegabytes(beta.node.pid);
  await time("lux9 mesh status", () => beta.run("mesh", "status"));

  const { folder } = lab.network;
  await Deno.mkdir(`${folder}/notes`);
  await Deno.writeTextFile(`${folder}/notes/file`, "text\n");
  await time("first share and subscribe", async () => {
    await alpha.run("share", `${folder}/notes`, "--sync");
    await until("beta hears of the volume", async () => (await beta.status()).volumes.length > 0);
    await beta.run("subscribe", "notes", "--sync", `${folder}/copy`);
    await Deno.stat(`${folder}/copy/file`);
  });
  return figures;
}

/** Of the running nodes, and of the commands that have ended. proc_pid_stat(5) counts in ticks of 10 ms. */
function processorMs(lab: Lab): number {
  const fieldsOf = (pid: number) => Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ");
  // From field 11 on: utime, stime, cutime and cstime. A node's children include those of its launcher.
  const nodes = lab.nodes.filter(({ isRunning }) => isRunning).flatMap(({ node }) =>
    fieldsOf(node.pid).slice(11, 15)
  );
  const commands = fieldsOf(Deno.pid).slice(13, 15);
  return [...nodes, ...commands].reduce((sum, ticks) => sum + Number(ticks) * 10, 0);
}

/** Anonymous memory, which leaves out the pages of Deno's executable that all processes share. */
function ownMegabytes(pid: number): number {
  return Number(/^RssAnon:\s+(\d+) kB$/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) / 1024;
}
