/** A ring of nodes, in which some members are no neighbours: what users see of those, and what is ridden out. */
import assert from "node:assert/strict";
import { Tree } from "../../../9p/mod.ts";
import { until } from "../../support/slowness.ts";
import { shellOn } from "../daemons.ts";
import { allEqual, Files } from "../files.ts";
import { Lab, type LabNode } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";

const WAIT_MS = 30_000;
const HIDDEN = "hidden";

const ring: MeshCase = {
  name: "a ring of five reaches all members, and rides out a killed libp2p Worker and lost neighbours",
  async run({ tell }) {
    await using lab = await Lab.meshed(["alpha", "beta", "gamma", "delta"], { degree: 2 });
    await lab.network.add(HIDDEN);
    // It takes no connection, as behind a router.
    const hidden = await lab.add(HIDDEN, { degree: 2, yaml: "mesh: {listen: []}" });
    await hidden.run("join", (await lab.node("alpha").run("invite")).trim(), "--name", HIDDEN);
    tell(`a ring after ${(await formsRing(lab.nodes)).toFixed(0)} ms`);

    // Two nodes that are no neighbours of each other, and of which `near` is none of `hidden`.
    const [near] = await othersOf(lab, hidden, false);
    const far = (await othersOf(lab, near, false)).find((node) => node !== hidden)!;
    await until("the links from forming have ended", async () => {
      const { members } = await near.status();
      const others = members.filter(({ name }) => name === far.name || name === HIDDEN);
      return others.every(({ name, way, latencyMs }) => !latencyMs && (name === HIDDEN || way === "direct"));
    }, WAIT_MS);
    const peers = await near.run("mesh", "peers");
    tell(`lux9 mesh peers on ${near.name}:\n${peers}`);
    assert.match(peers, new RegExp(`^${far.name} +\\w+ +direct, tcp![\\d.!]+ *$`, "m"));
    // It may have called back while the ring formed.
    assert.match(peers, /^hidden +member +(there, as other nodes report|direct)/m);
    for (const { name } of [far, hidden]) assert.match(await near.run("mesh", "ping", name), / ms/);
    await until("it has called back", async () => await near.wayTo(HIDDEN) === "direct", WAIT_MS);

    using writer = await Files.of(far);
    await writer.write("open", "read all the time");
    await far.run("mesh", "allow", near.name, "/data");
    using reader = await Files.of(near, ["n", far.name, "data"]);
    const fid = await reader.client.walk(reader.top, "open");
    await reader.client.open(fid, "r");
    const reads = async () => assert.equal(await reader.client.readText(fid), "read all the time");
    const sinceOf = async (node: LabNode, others: readonly LabNode[]) =>
      (await node.status()).members.filter(({ name }) => others.some((other) => other.name === name))
        .map(({ name, since, way }) => [name, since, way === "away"]);
    const views = (nodes: readonly LabNode[]) => Promise.all(nodes.map((node) => sinceOf(node, nodes)));
    const isTold = (node: LabNode, reason: RegExp) =>
      until(
        `why /mesh has ${reason}`,
        async () => reason.test((await node.try("why", "/mesh")).out),
        WAIT_MS,
      );

    const before = await views(lab.nodes);
    for (const node of [near, hidden]) {
      await using tree = await Tree.dial(node.node.socket);
      await tree.writeFile("/proc/libp2p/ctl", "kill");
      await reads();
      await isTold(node, /The libp2p Worker ended/);
      await until("its links are back", async () => {
        const { members } = await node.status();
        return members.filter(({ isNeighbour, latencyMs }) => isNeighbour && latencyMs).length === 2;
      }, WAIT_MS);
    }
    await reads();
    assert.deepEqual(await views(lab.nodes), before, "no member was away");

    const lost = await othersOf(lab, near, true);
    await Promise.all(lost.map((node) => node.stop("SIGKILL")));
    const left = lab.nodes.filter((node) => !lost.includes(node));
    tell(`a ring of the rest after ${(await formsRing(left)).toFixed(0)} ms`);
    await reads();
    await isTold(near, /All neighbours were lost at once/);
    await writer.write("later", "after the repair");
    await allEqual([near, far], WAIT_MS, (tree) => tree.length === 2);
    tell(`lux9 why /mesh on ${near.name}:\n${await near.run("why", "/mesh")}`);
  },
};

const bridge: MeshCase = {
  name: "a member whose only link is with a relay that is no neighbour is reached by all",
  async run() {
    await using lab = await Lab.meshed(["alpha", "beta", "gamma", "delta", "epsilon"], { degree: 2 });
    await formsRing(lab.nodes);
    const [relay] = lab.nodes;
    const [edge] = await othersOf(lab, relay, false);
    await edge.stop();
    await lab.network.cut([edge.host], lab.nodes.filter((n) => n !== edge && n !== relay).map((n) => n.host));
    // A link that the member had dialled itself would become a wanted one.
    const chain = "chain out { type filter hook output priority 0; tcp flags syn / syn,ack drop; }";
    await shellOn(
      lab.network,
      edge.host,
      'printf "%s\\n" "$0" | nft -f -',
      `table inet quiet {\n${chain}\n}`,
    );
    await edge.start();
    // The relay dials an absent member that is no neighbour once in ten seconds, on average.
    await formsRing(lab.nodes, 6 * WAIT_MS);
    for (const node of lab.nodes.filter((node) => node !== edge)) await node.run("mesh", "ping", edge.name);
  },
};

export const NEIGHBOURS = [ring, bridge];

/** Waits until each of these nodes sees just the others, and has two of them as neighbours. */
function formsRing(nodes: readonly LabNode[], waitMs = WAIT_MS): Promise<number> {
  return until("the nodes form a ring", async () => {
    const seen = await Promise.all(nodes.map((node) => node.status()));
    const ring = seen.map(({ key }) => key).sort();
    return seen.every(({ key, members }) => {
      const at = ring.indexOf(key);
      const neighbours = members.filter(({ isNeighbour }) => isNeighbour).map(({ key }) => key).sort();
      return members.filter(({ way }) => way !== "away").length === nodes.length &&
        neighbours.join() === [ring.at(at - 1), ring[(at + 1) % ring.length]].sort().join();
    });
  }, waitMs);
}

/** A node's neighbours, or the other members. */
async function othersOf(lab: Lab, node: LabNode, areNeighbours: boolean): Promise<LabNode[]> {
  const { members } = await node.status();
  return members.filter(({ way, isNeighbour = false }) => way !== "self" && isNeighbour === areNeighbours)
    .map(({ name }) => lab.node(name));
}
