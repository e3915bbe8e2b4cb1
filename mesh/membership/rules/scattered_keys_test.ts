import assert from "node:assert/strict";
import { meet, Node, textOf } from "../testing/fixture.ts";
import { Operations } from "../operations.ts";
import { BRANCHES_MAX } from "./scattered_keys.ts";

/** A member signs many concurrent operations, each on top of `base`, and sends them all to a node. */
function flood(liar: Node, base: Operations, to: Node, count: number, first: number): void {
  for (let i = first; i < first + count; i++) {
    liar.operations = new Operations();
    for (const { bytes } of base) liar.operations.add(bytes);
    const written = liar.write({ kind: "share", volume: "v", name: `v${i}`, isReadOnly: false });
    for (const message of liar.operations.tell(written)) to.operations.receive(message);
  }
}

function meshOfFour(): [alpha: Node, beta: Node, liar: Node, base: Operations] {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const liar = alpha.join("liar");
  meet(alpha, beta);
  return [alpha, beta, liar, liar.operations];
}

Deno.test("Operations: a scattered key is ignored alike by all nodes, and its operations are bounded", () => {
  const [alpha, beta, liar, base] = meshOfFour();
  const before = alpha.operations.size;
  // Each node receives different ones.
  for (const [node, first] of [[alpha, 0], [beta, 1000]] as const) {
    flood(liar, base, node, 50, first);
    assert.ok(node.operations.size <= before + BRANCHES_MAX + 1, `${node.operations.size} operations`);
  }
  meet(alpha, beta);
  assert.equal(textOf(alpha.operations), textOf(beta.operations));
  assert.equal(alpha.operations.membership.volumes.size, 0);
  assert.equal(meet(alpha, beta), 1);
  assert.equal(alpha.operations.membership.members.get(liar.key)?.isForked, true);
  assert.equal(alpha.operations.membership.refused.size, BRANCHES_MAX + 1);
});

Deno.test("Operations: one node learns from another that a key is scattered", () => {
  for (const isFirst of [true, false]) {
    const [alpha, beta, liar, base] = meshOfFour();
    flood(liar, base, alpha, 50, 0);
    flood(liar, base, beta, 3, 1000);
    assert.equal(beta.operations.membership.volumes.size, 3);
    if (isFirst) meet(alpha, beta);
    else meet(beta, alpha);
    assert.equal(beta.operations.membership.volumes.size, 0);
    assert.equal(textOf(alpha.operations), textOf(beta.operations));
    assert.equal(meet(alpha, beta), 1);
  }
});

Deno.test("Operations: a scattered key's operations that another member had seen count everywhere", () => {
  const [alpha, beta, liar, base] = meshOfFour();
  flood(liar, base, beta, 1, 0);
  const share = [...beta.operations.membership.volumes.keys()][0];
  beta.write({ kind: "copy", share, isHeld: true });
  flood(liar, base, alpha, 50, 1000);
  assert.equal(alpha.operations.membership.volumes.size, 0);
  meet(alpha, beta);
  meet(beta, alpha);
  assert.equal(textOf(alpha.operations), textOf(beta.operations));
  assert.deepEqual([...alpha.operations.membership.volumes.keys()], [share]);
  assert.equal(meet(alpha, beta), 1);
});
