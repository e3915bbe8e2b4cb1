/**
 * Thin folders on real disks, next to ordinary folders. It needs root.
 *
 *     deno task bench-thin --only space --gibibytes 10
 */
import { randomFillSync } from "node:crypto";
import { parseArgs } from "node:util";
import { orderFolder } from "../../../services/jobs/folders/folder_files.ts";
import { roomAt } from "../../../state/disk/mod.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { mustRun, run } from "../../interop/command.ts";
import { Lab, type LabNode } from "../../mesh/lab.ts";
import { addOnCard, type LoopDisk } from "../../thin/loop_disk.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { limitRate } from "../far_link.ts";
import { untilIdle } from "../idle.ts";
import { median } from "../report.ts";
import { HOSTS, makeFiles, pathOfFile } from "./subject.ts";
import * as fs from "node:fs";

const MIB = 2 ** 20;
const PHOTO_BYTES = 4 * MIB;
const FULL = 0.85;
const LONG = { timeoutMs: 3_600_000 };
const { values } = parseArgs({
  args: Deno.args,
  options: {
    only: { type: "string", default: "" },
    gibibytes: { type: "string", default: "2" },
    rounds: { type: "string", default: "3" },
  },
});
const options = { ...values, launcher: await bundledLauncher() };

/** Syncs and backs up photos on disks that they fill to 85 %. */
async function space(): Promise<void> {
  await using lab = await Lab.start([]);
  await using stack = new AsyncDisposableStack();
  const top = lab.network.folder;
  const bytes = Number(options.gibibytes) * 1024 * MIB;
  const machines: { node: LabNode; card: LoopDisk }[] = [];
  for (const name of HOSTS) machines.push(await addOnCard(stack, lab, name, bytes / MIB / FULL, options));
  const [alpha, beta] = lab.nodes;
  const [source, target] = machines.map(({ card }) => `${card.at}/photos`);
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await makeFiles("photos", machines[0].card.at, bytes / PHOTO_BYTES, PHOTO_BYTES);
  const peaks = machines.map(() => 0);
  using _watching = setInterval(() => {
    for (const [i, { card }] of machines.entries()) {
      const { blocks, bfree, bsize } = fs.statfsSync(card.at);
      peaks[i] = Math.max(peaks[i], (blocks - bfree) * bsize);
    }
  }, 100);
  await measure("share", lab, () => command(alpha, "share", source, "--sync", "--thin"));
  await measure("subscribe", lab, () => command(beta, "subscribe", "photos", "--sync", target, "--thin"));
  await measure("vault add", lab, async () => {
    const said = await command(alpha, "vault", "add", source, `${top}/vault`);
    fs.writeFileSync(`${top}/key`, /AGE-SECRET\S+/.exec(said)![0]);
  });
  await command(
    beta,
    "vault",
    "restore",
    "photos",
    `${top}/vault`,
    "--key",
    `${top}/key`,
    "--to",
    `${top}/restored`,
  );
  for (const copy of [target, `${top}/restored`]) await mustRun("diff", ["-r", source, copy], LONG);
  for (const [i, { node, card }] of machines.entries()) {
    const percent = (100 * bytes / roomAt(card.at).bytes).toFixed(0);
    console.log(
      `${node.name}: the photos fill ${percent} % of the disk, and the peak was ${
        (peaks[i] / bytes).toFixed(3)
      } times their size`,
    );
  }
  console.log("diff finds no difference in the synced and the restored folder");
}

/** A first sync of 512 MiB at 300 Mbit/s, thin and ordinary in turn. */
async function speed(): Promise<void> {
  await using lab = await Lab.meshed(HOSTS, options);
  const [alpha, beta] = lab.nodes;
  await limitRate(lab.network, 300);
  for (let turn = 0; turn < 2 * Number(options.rounds); turn++) {
    const kind = [0, 3].includes(turn % 4) ? "thin" : "ordinary";
    const flags = kind === "thin" ? ["--thin"] : [];
    const { name, folder } = await makeFiles(`photos${turn}`, lab.network.folder, 128, PHOTO_BYTES);
    await measure(`${kind} share`, lab, () => command(alpha, "share", folder, "--sync", ...flags));
    await measure(
      `${kind} subscribe`,
      lab,
      () => command(beta, "subscribe", name, "--sync", `${folder}-copy`, ...flags),
    );
    await mustRun("diff", ["-r", folder, `${folder}-copy`], LONG);
  }
}

/** One edit in a folder of 2,000 large files, and in one of 20,000, in turn. */
async function scale(): Promise<void> {
  await using lab = await Lab.start(HOSTS, options);
  const sides = [];
  for (const [i, count] of [2000, 20_000].entries()) {
    const { folder } = await makeFiles(`files${count}`, lab.network.folder, count, MIB + 4096);
    await measure(
      `${count} files`,
      lab,
      () => command(lab.nodes[i], "folder", "add", folder, "/data/files", "--thin"),
    );
    sides.push({ node: lab.nodes[i], folder, count, costs: [] as Cost[] });
  }
  for (let round = 0; round < 5 * Number(options.rounds); round++) {
    for (const { node, folder, costs } of sides) {
      await using tree = await node.tree();
      costs.push(
        await costOf([node], async () => {
          fs.writeFileSync(pathOfFile(folder, round), randomFillSync(new Uint8Array(100)), { flag: "r+" });
          await orderFolder(tree, ["wait", folder]);
        }),
      );
    }
  }
  for (const { count, costs } of sides) {
    const [ms, cpuMs] = (["ms", "cpuMs"] as const).map((key) =>
      Math.round(median(costs.map((cost) => cost[key])))
    );
    console.log(`one edit among ${count} files: ${ms} ms, processor ${cpuMs} ms`);
  }
}

interface Cost {
  readonly ms: number;
  /** Of all nodes, until they are idle. */
  readonly cpuMs: number;
}

async function costOf(nodes: readonly LabNode[], act: () => Promise<unknown>): Promise<Cost> {
  const idleCpuMs = async () => {
    await Promise.all(nodes.map(({ node }) => untilIdle(node.pid)));
    return await cpuMsOf(nodes.map(({ node: { pid } }) => ({ pid, command: "" })));
  };
  await mustRun("sync", [], LONG);
  const before = await idleCpuMs();
  const began = performance.now();
  await act();
  return { ms: performance.now() - began, cpuMs: await idleCpuMs() - before };
}

async function measure(what: string, { nodes }: Lab, act: () => Promise<unknown>): Promise<void> {
  const procs = nodes.map(({ node }) => `/proc/${node.pid}`);
  // Resets the peak of resident memory: proc_pid_clear_refs(5).
  for (const proc of procs) fs.writeFileSync(`${proc}/clear_refs`, "5");
  const { ms, cpuMs } = await costOf(nodes, act);
  const megabytes = procs.map((proc) =>
    Math.round(parseInt(fs.readFileSync(`${proc}/status`, "utf8").split("VmHWM:")[1]) * 1024 / 1e6)
  );
  console.log(
    `${what}: ${(ms / 1000).toFixed(1)} s, processor ${(cpuMs / 1000).toFixed(1)} s, ${
      megabytes.join(" and ")
    } MB`,
  );
}

/** A command waits for the whole folder, which may take longer than a lab allows. */
async function command({ lab, host, launcher, home }: LabNode, ...words: string[]): Promise<string> {
  const [program, ...args] = [...lab.network.on(host), launcher, "--home", home, ...words];
  const { code, stdout, stderr } = await run(program, args, LONG);
  if (code !== 0) throw new Error(`lux9 ${words.join(" ")}: ${stderr}`);
  return stdout;
}

for (const part of [space, speed, scale]) if (part.name.startsWith(options.only)) await part();
