import assert from "node:assert/strict";
import { seeds } from "../../tests/support/seeds.ts";
import { seeded } from "../disk/random.ts";
import { ROOT } from "../entries/mod.ts";
import { breakCycles, edgeAt } from "./cycles.ts";

/** `edges` has each directory's parents with their times, the latest first. Returns the parents that are shown. */
function shown(edges, moved = Object.keys(edges)) {
  const candidates = (node) => edges[node].map(([parent, at]) => ({ parent, stamp: { at, author: "a" } }));
  const positions = breakCycles(moved, { parentOf: (node) => edges[node][0][0], candidates });
  return Object.fromEntries(
    Object.keys(edges).map((node) => [node, edgeAt(candidates(node), positions.get(node) ?? 0).parent]),
  );
}

Deno.test("of two moves that make a cycle, the later one is ignored", () => {
  const edges = {
    x: [["y", 3], [ROOT, 1]],
    y: [["x", 4], ["z", 2]],
    z: [[ROOT, 1]],
    inside: [["x", 9], [ROOT, 1]],
  };
  for (const moved of [["x"], ["y"], ["inside", "x", "y"]]) {
    assert.deepEqual(shown(edges, moved), { x: "y", y: "z", z: ROOT, inside: "x" });
  }
});

Deno.test("a directory goes to the root only if none in its cycle has an earlier place", () => {
  assert.deepEqual(shown({ x: [["y", 3], ["z", 1]], y: [["x", 4]], z: [[ROOT, 1]] }), {
    x: "z",
    y: "x",
    z: ROOT,
  });
  assert.deepEqual(shown({ x: [["y", 3]], y: [["x", 4]] }), { x: "y", y: ROOT });
});

Deno.test("after any moves, every directory is reachable, and the order of the moves does not matter", () => {
  const nodes = [..."abcdef"];
  for (const seed of seeds(100, 5000)) {
    const { below } = seeded(seed);
    const edge = (_, i) => [nodes[below(7)] ?? ROOT, 10 - 3 * i - below(3)];
    const edges = Object.fromEntries(nodes.map((node) => [node, Array.from({ length: 1 + below(3) }, edge)]));
    const parents = shown(edges);
    assert.deepEqual(shown(edges, nodes.toReversed()), parents, `seed ${seed}`);
    for (const node of nodes) {
      assert.equal(nodes.reduce((at) => parents[at] ?? at, node), ROOT, `seed ${seed}`);
    }
  }
});
