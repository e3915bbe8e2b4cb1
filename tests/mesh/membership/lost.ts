/** The recipes of "When something is lost" in docs/reference/mesh.md. */
import assert from "node:assert/strict";
import { parseAddress, Tree } from "../../../9p/mod.ts";
import { order as orderOn } from "../../../faces/client/control/mod.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { until } from "../../support/slowness.ts";
import { Lab, type LabNode } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";

const WAIT_MS = 30_000;

const disk: MeshCase = {
  name: "a sharer and a subscriber that lose their disks come back by invite --replace",
  async run() {
    await using lab = await Lab.start(["admin", "server", "laptop"]);
    const [admin, server, laptop] = lab.nodes;
    await admin.run("mesh", "init", "lab", "--name", "admin");
    for (const node of [server, laptop]) await join(admin, node);
    // The admin has neither, so it cannot vouch for what the server wrote.
    for (const [volume, terms] of [["fixed", "read-only"], ["chosen", "with=laptop"]]) {
      await order(server, `volume create ${volume}`);
      await write(server, volume, "old");
      await order(server, `mesh share ${volume} ${terms}`);
      await subscribe(laptop, volume);
    }

    for (const [lost, other] of [[server, laptop], [laptop, server]]) {
      await lost.stop("SIGKILL");
      await Deno.remove(lost.home, { recursive: true });
      await lost.start();
      await join(admin, lost, "--replace", lost.name);
      for (const volume of ["fixed", "chosen"]) {
        await subscribe(lost, volume);
        await arrives(lost, volume, "old");
        await write(server, volume, `after-${lost.name}`);
        await arrives(laptop, volume, `after-${lost.name}`);
      }
      await write(lost, "chosen", `by-${lost.name}`);
      await arrives(other, "chosen", `by-${lost.name}`);
    }
    await subscribe(admin, "fixed");
    await arrives(admin, "fixed", "after-laptop");
    await assert.rejects(write(laptop, "fixed", "refused"));
  },
};

const copied: MeshCase = {
  name: "a copied home is reported on all nodes, and both homes can join again",
  async run() {
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    await beta.stop();
    await sh('cp -a "$1" "$2"', beta.home, `${lab.network.folder}/copy`);
    await beta.start();
    await lab.network.add("copy");
    const copy = await lab.add("copy");
    const errors = async (node: LabNode) =>
      (await node.status()).members.map(({ trouble }) => trouble).join();
    for (const node of lab.nodes) {
      await until(
        `${node.name} says so`,
        async () => /Two data directories.*--replace beta/.test(await errors(node)),
        WAIT_MS,
      );
    }
    for (const node of [beta, copy]) await node.run("mkdir", `/data/of-${node.name}`);

    const lines = [await alpha.run("invite", "--replace", "beta"), await alpha.run("invite")];
    await order(alpha, "volume create later");
    await write(alpha, "later", "new");
    await order(alpha, "mesh share later");
    for (const [i, node] of [beta, copy].entries()) {
      await until(`${node.name} is removed`, async () => (await node.status()).state === "removed", WAIT_MS);
      await node.run("join", lines[i].trim(), "--name", node.name);
      for (const volume of ["data", "later"]) await subscribe(node, volume);
      await arrives(node, "later", "new");
    }
    for (const node of lab.nodes) {
      await until(
        `${node.name} has what both wrote`,
        async () => /of-beta\/\s+of-copy/.test(await node.run("ls", "/data")),
        WAIT_MS,
      );
      assert.doesNotMatch(await errors(node), /Two data directories/);
    }
  },
};

export const LOST = [disk, copied];

async function join(admin: LabNode, node: LabNode, ...terms: string[]): Promise<void> {
  await node.run("join", (await admin.run("invite", ...terms)).trim(), "--name", node.name);
}

async function subscribe(node: LabNode, volume: string): Promise<void> {
  const shared = async () => (await node.status()).volumes.find(({ name }) => name === volume);
  await until(`${node.name} hears of ${volume}`, async () => await shared() !== undefined, WAIT_MS);
  await order(node, `mesh subscribe ${volume}`);
  await until(`${node.name} has ${volume}`, async () => (await shared())?.here?.state === "whole", WAIT_MS)
    .catch(async (thrown) => assert.fail(`${thrown}: ${JSON.stringify(await shared())}`));
}

async function order(node: LabNode, line: string): Promise<void> {
  await using tree = await treeOf(node);
  await orderOn(tree, line.split(" "), "/ctl");
}

/** The file's name is its text. */
async function write(node: LabNode, volume: string, name: string): Promise<void> {
  await using tree = await treeOf(node);
  await tree.writeFile(`/vol/${volume}/${name}`, new TextEncoder().encode(name));
}

async function arrives(node: LabNode, volume: string, name: string): Promise<void> {
  await using tree = await treeOf(node);
  const text = () =>
    tree.readFile(`/vol/${volume}/${name}`).then((bytes) => new TextDecoder().decode(bytes), () => "");
  await until(`${node.name} has ${volume}/${name}`, async () => await text() === name, WAIT_MS);
}

function treeOf({ node }: LabNode): Promise<Tree> {
  return Tree.dial(parseAddress(node.socket));
}
