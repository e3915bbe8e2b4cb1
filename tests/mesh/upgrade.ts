/** A mesh of the first release is upgraded one node at a time, and works in every mixture on the way. */
import assert from "node:assert/strict";
import type { Tree } from "../../9p/mod.ts";
import { ask } from "../../cli/agreed/ask.ts";
import { pause } from "../../lib/async/pause.ts";
import { treeOf } from "../agreed/local_node.ts";
import { MESH_RELEASE, unpackRelease } from "../released/program.ts";
import { until } from "../support/slowness.ts";
import { allEqual, Files } from "./files.ts";
import { Lab, type LabNode } from "./lab.ts";
import type { MeshCase } from "./mesh_case.ts";
import { LAUNCHER } from "../../os/mod.ts";

const WAIT_MS = 60_000;
/** `edge` reaches the others only through `middle`. alpha, beta and edge vote, so votes are relayed too. */
const HOSTS = ["alpha", "beta", "gamma", "middle", "edge"];
const ORDERS = [
  // An old relay between an old and a new node and between new ones, then a new relay between a new and an old one.
  ["alpha", "edge", "middle", "gamma", "beta"],
  // A new relay between old nodes, and for an old node behind it. The voters come last.
  ["middle", "gamma", "beta", "alpha", "edge"],
  // The old relay stays until all others are new.
  ["edge", "beta", "gamma", "alpha", "middle"],
];

const TALLY = `import { files } from "lux9";
export default files({ version: () => "VERSION" });
`;

export const UPGRADES: readonly MeshCase[] = ORDERS.map((order) => ({
  name: `a mesh of ${MESH_RELEASE} is upgraded in the order ${order.join(", ")}`,
  async run({ tell }) {
    await using lab = await oldMesh();
    for (const [step, name] of order.entries()) {
      const node = lab.node(name);
      await node.stop();
      node.launcher = LAUNCHER;
      await node.start();
      const started = performance.now();
      await lab.allMeet(WAIT_MS, ["direct", "relayed"]);
      await checkVolume(lab, step);
      await checkTrees(lab, step);
      await checkLocks(lab);
      await checkMembership(lab, step);
      if (step === 0) await checkSwap(node, lab.node(name === "gamma" ? "beta" : "gamma"));
      tell(`${name} is upgraded: all worked after ${((performance.now() - started) / 1000).toFixed(1)} s`);
    }
    for (const node of lab.nodes) await node.run("volume", "verify", "data");
  },
}));

export const DOWNGRADE: MeshCase = {
  name:
    `a node that is downgraded to ${MESH_RELEASE} and upgraded again is recognised, also by one that only dials`,
  async run() {
    await using lab = await Lab.start(["alpha"]);
    const alpha = lab.node("alpha");
    await lab.network.add("beta");
    const beta = await lab.add("beta", { yaml: "mesh: {listen: []}" });
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await lab.allMeet(WAIT_MS);
    for (const launcher of [await unpackRelease(MESH_RELEASE, lab.network.folder), LAUNCHER]) {
      await alpha.stop();
      alpha.launcher = launcher;
      await alpha.start();
      await until("beta knows the release", async () => {
        const { way, isNeighbour = false } = (await beta.status()).members.find(({ name }) =>
          name === "alpha"
        )!;
        return way === "direct" && isNeighbour === (launcher === LAUNCHER);
      }, WAIT_MS);
      await until(
        "alpha reaches beta",
        async () => (await alpha.try("mesh", "ping", "beta")).code === 0,
        WAIT_MS,
      );
    }
  },
};

async function oldMesh(): Promise<Lab> {
  await using stack = new AsyncDisposableStack();
  const lab = stack.use(await Lab.start([]));
  const launcher = await unpackRelease(MESH_RELEASE, lab.network.folder);
  for (const host of HOSTS) {
    await lab.network.add(host);
    // Two old nodes that use each other as relays can open no more streams through either, once one has stopped doing so.
    await Deno.mkdir(`${lab.network.folder}/${host}`);
    await Deno.writeTextFile(
      `${lab.network.folder}/${host}/lux9.yaml`,
      `mesh: {relay: ${host === "middle"}}\n`,
    );
    await lab.add(host, { launcher, degree: 2 });
  }
  const [alpha, ...others] = lab.nodes;
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  const line = (await alpha.run("invite", "--uses", "100")).trim();
  for (const node of others) await node.run("join", line, "--name", node.name);
  await alpha.run("share", "data");
  for (const node of others) await lab.subscribe(node);
  await lab.allMeet(WAIT_MS);
  await alpha.run("mesh", "voters", "add", "beta", "edge");
  for (const node of lab.nodes) {
    await using tree = await treeOf(node.home);
    for (const other of HOSTS.filter((host) => host !== node.name)) {
      await tree.writeFile("/mesh/ctl", `allow ${other} /data`);
    }
  }
  await lab.network.cut(["edge"], ["alpha", "beta", "gamma"]);
  await until("edge is relayed", async () => await alpha.wayTo("edge") === "relayed", WAIT_MS);
  stack.move();
  return lab;
}

async function checkVolume(lab: Lab, step: number): Promise<void> {
  for (const node of lab.nodes) {
    using files = await Files.of(node);
    await files.write(`${step}-${node.name}`, node.name);
  }
  await allEqual(lab.nodes, WAIT_MS, (tree) => tree.length === (step + 1) * HOSTS.length);
}

async function checkTrees(lab: Lab, step: number): Promise<void> {
  for (const node of lab.nodes) {
    await using tree = await treeOf(node.home);
    for (const other of HOSTS.filter((host) => host !== node.name)) {
      const text = await soon(
        `${node.name} reads /n/${other}`,
        () => textOf(tree, `/n/${other}/data/${step}-${other}`),
      );
      assert.equal(text, other);
    }
  }
}

/** Each node takes a lock, which the next one is refused. */
async function checkLocks(lab: Lab): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const trees = await Promise.all(lab.nodes.map(async ({ home }) => stack.use(await treeOf(home))));
  const take = { kind: "take", name: "lock/door", ttlMs: 600_000 } as const;
  for (const [at, tree] of trees.entries()) {
    await soon(`${HOSTS[at]} has a quorum`, () => ask(tree, { kind: "show", name: take.name }));
    const { holder } = await ask(tree, take);
    assert.ok(holder, `${HOSTS[at]} gets the lock`);
    const refused = await ask(trees[(at + 1) % trees.length], take);
    assert.deepEqual([refused.holder, refused.lease?.node], [undefined, HOSTS[at]]);
    await ask(tree, { kind: "release", name: take.name, holder });
  }
}

async function checkMembership(lab: Lab, step: number): Promise<void> {
  const role = step % 2 === 0 ? "admin" : "member";
  await lab.node("alpha").run("mesh", "role", "gamma", role);
  for (const node of lab.nodes) {
    const roleThere = async () => (await node.status()).members.find(({ name }) => name === "gamma")?.role;
    await until(`${node.name} hears of the role`, async () => await roleThere() === role, WAIT_MS);
  }
}

/** An old node reads a server of a new one all through a swap, by path and by a file that it has open. */
async function checkSwap(host: LabNode, reader: LabNode): Promise<void> {
  const source = `${host.lab.network.folder}/tally.ts`;
  await Deno.writeTextFile(source, TALLY.replace("VERSION", "one"));
  const servers = `\nservers:\n  tally: {module: ${source}, at: /tally, openTo: [peers]}\n`;
  await Deno.writeTextFile(`${host.home}/lux9.yaml`, servers, { append: true });
  await host.run("apply");
  await host.run("mesh", "allow", reader.name, "/tally");
  await using tree = await treeOf(reader.home);
  const path = `/n/${host.name}/tally/version`;
  await using open = await soon("the server is exported", () => tree.open(path));
  const seen = [await textOf(tree, path)];

  await Deno.writeTextFile(source, TALLY.replace("VERSION", "two"));
  let isSwapping = true;
  const swap = host.run("server", "swap", "tally").finally(() => isSwapping = false);
  const reading = async () => {
    while (isSwapping) {
      seen.push(await textOf(tree, path));
      assert.equal(await open.read(0, new Uint8Array(10)), 3);
      await pause(5);
    }
  };
  await Promise.all([swap, reading()]);
  seen.push(await textOf(tree, path));
  assert.deepEqual(seen.filter((text, at) => text !== seen[at - 1]), ["one", "two"]);
  assert.equal(await open.read(0, new Uint8Array(10)), 3);
}

/** The first result of a request that may fail while connections are made again. */
async function soon<T>(what: string, request: () => Promise<T>): Promise<T> {
  let [result, failure]: [{ value: T }?, unknown?] = [];
  await until(what, async () => {
    result = await request().then((value) => ({ value }), (thrown) => void (failure = thrown));
    return result !== undefined;
  }, WAIT_MS).catch((thrown) => assert.fail(`${thrown.message}: ${failure}`));
  return result!.value;
}

async function textOf(tree: Tree, path: string): Promise<string> {
  return new TextDecoder().decode(await tree.readFile(path));
}
