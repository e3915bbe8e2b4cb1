import assert from "node:assert/strict";
import { pause } from "../../../lib/async/pause.ts";
import { until } from "../../support/slowness.ts";
import { allEqual, Files } from "../files.ts";
import { Lab, type LabNode } from "../lab.ts";
import { testShort } from "../mesh_case.ts";

/** Links of libp2p, at most one to each node. The root of the tree has more while its two branches are open. */
const CONNECTIONS_AT_REST = 3;
const LOOK_MS = 500;

await testShort([{
  name:
    "on a ring of holders, streams close at rest, status still knows every copy, and changes go round paused ones",
  async run({ tell }) {
    Deno.env.set("LUX9_TEST_DEGREE", "2");
    using _degree = { [Symbol.dispose]: () => Deno.env.delete("LUX9_TEST_DEGREE") };
    await using lab = await Lab.meshed(["alpha", "beta", "gamma", "delta"]);
    const keys = new Map((await lab.nodes[0].status()).members.map(({ name, key }) => [name, key]));
    const ring = lab.nodes.toSorted((a, b) => keys.get(a.name)! < keys.get(b.name)! ? -1 : 1);
    const [writer, left, opposite, right] = ring;
    const write = async (name: string, nodes: readonly LabNode[]) => {
      using files = await Files.of(writer);
      await files.write(name, name);
      const { ms } = await allEqual(nodes, 30_000, (tree) => tree.includes(`${name} "${name}"`));
      tell(`${name}: on ${nodes.length} nodes after ${ms.toFixed(0)} ms`);
    };
    const here = async () => (await writer.status()).volumes[0].here!;

    await write("first", ring);
    await until("the streams are closed", async () => {
      await pause(LOOK_MS);
      return ring.every((node) => connectionsOf(node) <= CONNECTIONS_AT_REST);
    }, 60_000);
    assert.ok((await here()).copies.every(({ state }) => state !== "away"));
    await until("all copies are equal", async () => (await here()).isEqual === true);
    assert.equal((await here()).complete?.length, 4);

    for (const node of [left, right]) await node.run("mesh", "pause", "data");
    await write("round", [writer, opposite]);
    await until(
      "both are shown as paused",
      async () => (await here()).copies.filter((one) => one.isPaused).length === 2,
    );
    for (const node of [left, right]) await node.run("mesh", "resume", "data");
    await allEqual(ring, 30_000);
  },
}]);

/** The node is alone on its host, so these are its own. 01 is ESTABLISHED. */
function connectionsOf({ node }: LabNode): number {
  return ["tcp", "tcp6"].flatMap((file) => Deno.readTextFileSync(`/proc/${node.pid}/net/${file}`).split("\n"))
    .filter((line) => line.trim().split(/\s+/)[3] === "01").length;
}
