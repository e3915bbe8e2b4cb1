/** Nodes that are cut off, killed, away or somewhere else for a while, and have the same files afterwards. */
import assert from "node:assert/strict";
import { cpuMsOf } from "../../tools/test/surroundings.ts";
import { until } from "../support/slowness.ts";
import { allEqual, eachOf, Files } from "./files.ts";
import { Lab, type LabNode } from "./lab.ts";
import type { MeshCase } from "./mesh_case.ts";
import { randomBytes } from "node:crypto";

const NAMES = ["alpha", "beta", "gamma"];
/** After a partition, all have the same again within this time. */
const EQUAL_MS = 5000;

const partition: MeshCase = {
  name: "a partition in which both sides edit, move and delete: equal trees within 5 s after it ends",
  async run({ isLong, tell }) {
    await using lab = await Lab.meshed(NAMES);
    const [alpha, , gamma] = lab.nodes;
    const folders = ["docs", "pictures", "old"];
    {
      using files = await Files.of(alpha);
      for (const folder of folders) {
        await files.mkdir(folder);
        for (let i = 0; i < 10; i++) await files.write(`${folder}/file-${i}`, `${folder} ${i}`);
      }
    }
    await allEqual(lab.nodes, 10_000, (tree) => tree.length === 33);
    await lab.network.cut(["alpha", "beta"], ["gamma"]);
    const started = performance.now();
    await change(alpha, 0);
    await change(gamma, 5);
    const lastsMs = isLong ? 60_000 : 6000;
    await new Promise((done) => setTimeout(done, Math.max(0, lastsMs - (performance.now() - started))));
    // A node that waits for a processor stretches its deadlines.
    await until("alpha misses gamma", async () => await alpha.wayTo("gamma") === "away", 10_000);
    await lab.network.heal();
    // Of each side one file was edited, made, moved and deleted, and one of them moved a folder.
    const { ms, tree } = await allEqual(lab.nodes, EQUAL_MS, (tree) => isMerged(tree));
    tell(`${tree.length} names equal ${ms.toFixed(0)} ms after a partition of ${lastsMs / 1000} s`);
  },
};

/** Of each folder this side has five files for itself; what both do to one file is settled by the volume. */
async function change(node: LabNode, first: number): Promise<void> {
  using files = await Files.of(node);
  await files.write(`docs/file-${first}`, `edited on ${node.name}`);
  await files.move(`docs/file-${first + 1}`, `pictures/of-${node.name}`);
  await files.remove(`docs/file-${first + 2}`);
  await files.write(`old/new-of-${node.name}`, node.name);
  await files.write("old/both", `both wrote this, here ${node.name}`);
  if (first > 0) await files.move("pictures", "old/pictures");
}

function isMerged(tree: readonly string[]): boolean {
  return ["alpha", "gamma"].every((name) =>
    tree.some((line) => line.startsWith("docs/") && line.includes(`edited on ${name}`)) &&
    tree.some((line) => line.startsWith(`old/pictures/of-${name} `)) &&
    tree.some((line) => line.startsWith(`old/new-of-${name} `))
  ) && !tree.some((line) => /^docs\/file-[1267] /.test(line));
}

const killed: MeshCase = {
  name: "kill -9 of who gets and of who sends, in mid-transfer: both go on where they were",
  async run({ isLong, tell }) {
    const [kib, mib] = isLong ? [4096, 64] : [1024, 4];
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    await lab.network.slow("beta", kib);
    for (const [name, victim] of [["first", alpha], ["second", beta]] as const) {
      using writer = await Files.of(beta);
      for (let i = 0; i < mib; i++) await writer.write(`${name}-${i}`, randomBytes(1 << 20));
      // It takes as many seconds as `mib` is of `kib`; this is about the middle.
      await new Promise((done) => setTimeout(done, mib * 1024 / kib / 2 * 1000));
      const { copies } = (await beta.status()).volumes[0].here!;
      tell(`the copies were ${copies[0]?.state} when ${victim.name} was killed`);
      await victim.stop("SIGKILL");
      await victim.start();
      await lab.allMeet();
    }
    await lab.network.heal();
    const { ms } = await allEqual(lab.nodes, 20_000, (tree) => tree.length === 2 * mib);
    tell(`${2 * mib} MiB equal after ${ms.toFixed(0)} ms`);
  },
};

const away: MeshCase = {
  name: "a node that was away while many files changed has them soon after it is back",
  async run({ isLong, tell }) {
    const count = isLong ? 10_000 : 300;
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    using files = await Files.of(alpha);
    const folders = Array.from({ length: count / 100 }, (_, i) => `folder-${i}`);
    const change = async (text: string) => {
      await eachOf(folders, async (folder) => {
        for (let i = 0; i < 100; i++) await files.write(`${folder}/${i}`, `${text} ${folder} ${i}`);
      });
    };
    for (const folder of folders) await files.mkdir(folder);
    await change("before");
    await allEqual(lab.nodes, 60_000, (tree) => tree.length === count + folders.length);
    await beta.stop();
    await change("after");
    await beta.start();
    const started = performance.now();
    // Reading all files again and again would take the time that the nodes need.
    await until("the copies say that they are equal", async () => {
      using arrived = await Files.of(beta);
      const last = await arrived.client.get(arrived.top, folders.at(-1)!, "99");
      return last.startsWith("after") && (await beta.status()).volumes[0].here!.copies[0].state === "equal";
    }, isLong ? 60_000 : 10_000);
    const ms = performance.now() - started;
    await allEqual(lab.nodes, 5000, (tree) => tree.every((line) => !line.includes("before")));
    const cpuMs = await cpuMsOf([{ pid: beta.node.pid }]);
    tell(
      `${count} changed files are equal ${ms.toFixed(0)} ms after the node was back, ` +
        `which has used ${cpuMs} ms of processor time since`,
    );
  },
};

const elsewhere: MeshCase = {
  name: "a laptop that wakes with another address is back by itself",
  async run({ isLong, tell }) {
    await using lab = await Lab.meshed(NAMES);
    const [alpha, beta, gamma] = lab.nodes;
    gamma.node.signal("SIGSTOP");
    await until("the others miss it", async () => await alpha.wayTo("gamma") === "away", 10_000);
    using files = await Files.of(alpha);
    await files.write("meanwhile", "written while gamma slept");
    if (isLong) await new Promise((done) => setTimeout(done, 60_000));
    await lab.network.readdress("gamma");
    gamma.node.signal("SIGCONT");
    const { ms } = await allEqual(lab.nodes, EQUAL_MS, (tree) => tree.length === 1);
    tell(`equal ${ms.toFixed(0)} ms after it woke`);
    await lab.allMeet();
    assert.match(
      (await beta.status()).members.find(({ name }) => name === "gamma")!.address!,
      /10\.77\.0\.4!/,
    );
  },
};

export const FAULTS = [partition, killed, away, elsewhere];
