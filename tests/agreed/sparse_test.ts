/** Simulated nodes that have streams with a few others only. */
import assert from "node:assert/strict";
import { signBlock } from "../../mesh/consensus/dag/mod.ts";
import type { Unnamed } from "../../mesh/consensus/ledger/mod.ts";
import type { Announcement } from "../../mesh/consensus/protocol/mod.ts";
import { SparseGraph } from "./sparse_graph.ts";
import { CRYPTO, formedWorld, signerOf, type SimulatedNode, type World } from "./world.ts";

/** Less than the second after which peers compare. */
const PROMPT_MS = 200;
const TAKE = { kind: "take", name: "lock/l", ttlMs: 86_400_000, keepMs: 0, isRetry: false } as const;

/** Sixteen nodes on a ring, of which a, b and c vote. */
function ring(prepare?: (world: World, graph: SparseGraph) => void): [World, SparseGraph] {
  const world = formedWorld(1, 3, 16);
  const graph = world.graph = new SparseGraph(world);
  prepare?.(world, graph);
  world.relink();
  world.run(60_000);
  return [world, graph];
}

/** The simulated time until the change is final on all nodes but relays. */
function spreadMs(writer: SimulatedNode, change: Unnamed): number {
  const { world, world: { now } } = writer;
  let height = Infinity;
  writer.submit(change, (refusal) => {
    assert.equal(refusal, undefined);
    height = writer.replica!.final.height;
  });
  const keepers = world.nodes.filter(({ name }) => world.roles.get(name) !== "relay");
  assert.ok(world.run(60_000, () => keepers.every(({ replica }) => replica!.final.height >= height)));
  return world.now - now;
}

Deno.test("sparse: a node far from the voters takes a lock by gossip, and streams stay few", () => {
  const [world, graph] = ring();
  const far = world.nodes[9];
  const before = graph.published;
  assert.ok(spreadMs(far, TAKE) < PROMPT_MS);
  assert.equal(graph.published - before, 2, "one block and one checkpoint");
  assert.ok(far.replica!.reaches("a"));
  assert.deepEqual(world.nodes.map(({ links }) => links.size), [3, 2, 3, ...Array(13).fill(2)]);
  world.run(60_000);
  assert.equal(far.replica!.drain().wake, undefined, "it comes to rest");
});

Deno.test("sparse: comparisons alone spread everything", () => {
  const [world] = ring((_, graph) => graph.gossipLoss = 1);
  assert.ok(spreadMs(world.nodes[9], TAKE) < 5000, "within half of a client's patience");
});

Deno.test("sparse: streams bypass the relays that cut gossip, and relays get nothing", () => {
  const [world] = ring((world) => [..."fhm"].forEach((name) => world.setRole(name, "relay")));
  const [f, g, , , j] = world.nodes.slice(5);
  const { height } = f.replica!.final;
  assert.deepEqual([...g.links.keys()].sort(), ["e", "i"]);
  assert.ok(spreadMs(g, TAKE) < PROMPT_MS);
  assert.ok(spreadMs(j, { kind: "mark" }) < PROMPT_MS);
  assert.deepEqual([f.links.size, f.replica!.final.height], [0, height]);
});

Deno.test("sparse: a far node becomes a voter, and knows the rule sets of members that it never met", () => {
  const [world] = ring();
  const far = world.nodes[9];
  spreadMs(world.nodes[5], { kind: "nominate", member: far.name });
  world.run(60_000);
  assert.deepEqual([...far.links.keys()].sort(), [..."abcik"]);
  world.nodes[0].crash();
  let isFinal = false;
  far.submit(TAKE, () => isFinal = true);
  assert.ok(world.run(60_000, () => isFinal), "three of four voters must agree");

  const fresh = formedWorld(1, 1, 8);
  for (const node of fresh.nodes) {
    node.crash();
    node.journal = node.journal.filter(({ kind }) => kind !== "support");
  }
  fresh.graph = new SparseGraph(fresh);
  for (const node of fresh.nodes) node.start();
  fresh.run(60_000);
  for (const { replica } of fresh.nodes) assert.deepEqual(replica!.latestRules().lacking, []);
});

Deno.test("sparse: forgeries are refused, and replays and strangers' blocks are not forwarded", () => {
  const [world, graph] = ring();
  const published: Announcement[] = [];
  graph.publish = (_, announcement) => published.push(announcement);
  spreadMs(world.nodes[9], TAKE);
  const [blocks, checkpoints] = published;
  assert.ok(blocks.kind === "blocks" && checkpoints.kind === "checkpoints");
  const hear = (announcement: Announcement) => world.nodes[5].replica!.hear("e", announcement);

  const [block] = blocks.blocks;
  const [certificate] = checkpoints.certificates;
  assert.throws(() => hear({ ...blocks, blocks: [{ ...block, payload: "{}" }] }), /is forged/);
  const short = { ...certificate, signatures: certificate.signatures.slice(0, 1) };
  assert.throws(() => hear({ ...checkpoints, certificates: [short] }), /not signed by its voters/);
  const endorsement = signerOf("z").sign("lux9 signing key z");
  const strangers = signBlock(
    { ...block, author: "z", endorsement, number: 1 },
    "mesh",
    signerOf("z"),
    CRYPTO,
  );
  assert.ok(!hear({ ...blocks, blocks: [strangers] }));
  assert.ok(!hear({ ...blocks, era: "other" }));

  assert.deepEqual([blocks, checkpoints].map(hear), [true, true], "final here, but others may lack them");
  assert.deepEqual([blocks, checkpoints].map(hear), [false, false]);
});
