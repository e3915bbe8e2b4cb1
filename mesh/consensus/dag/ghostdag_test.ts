import assert from "node:assert/strict";
import { seeded } from "../../../state/disk/random.ts";
import type { Block } from "./block.ts";
import { Dag } from "./dag.ts";
import { Ghostdag, type Vertex } from "./ghostdag.ts";

const ids = (vertices: readonly Vertex[]) => vertices.map(({ id }) => id);

/** How the last block of `A:G B:G C:AB` (each block, and its parents; G is genesis) colours its merge set. */
function lastOf(k: number, blocks: string): { score: number; blues: string; reds: string } {
  const dag = new Ghostdag(k, "G");
  const known = new Map([["G", dag.genesis]]);
  for (const [id, parents] of blocks.split(" ").map((block) => block.split(":"))) {
    known.set(id, dag.add(id, [...parents].map((parent) => known.get(parent)!)));
  }
  const { blueScore, blues, merged } = [...known.values()].at(-1)!;
  const reds = merged.filter((one) => !blues.includes(one));
  return { score: blueScore, blues: ids(blues).join(""), reds: ids(reds).join("") };
}

Deno.test("Ghostdag: of blocks side by side the highest id is selected, and k more become blue", () => {
  const fan = "A:G B:G C:G D:ABC";
  assert.deepEqual(lastOf(0, fan), { score: 2, blues: "C", reds: "AB" });
  assert.deepEqual(lastOf(1, fan), { score: 3, blues: "CA", reds: "B" });
  assert.deepEqual(lastOf(2, fan), { score: 4, blues: "CAB", reds: "" });
});

Deno.test("Ghostdag: a block that was held back while more than k others were made is red", () => {
  const late = "A:G B:A C:B X:G D:CX";
  assert.deepEqual(lastOf(2, late), { score: 4, blues: "C", reds: "X" });
  assert.deepEqual(lastOf(3, late), { score: 5, blues: "CX", reds: "" });
});

Deno.test("Ghostdag: a block is red where a blue block beside it has k blue blocks beside itself already", () => {
  // Only C and M are beside D, but A and B are beside C too.
  const crowded = "A:G B:G C:G M:ABC D:AB E:MD";
  assert.deepEqual(lastOf(2, crowded), { score: 5, blues: "M", reds: "D" });
  assert.deepEqual(lastOf(3, crowded), { score: 6, blues: "MD", reds: "" });
});

Deno.test("Ghostdag: blocks of one author and number add work once, side by side or in a row", () => {
  const dag = new Ghostdag(18);
  const twins = ["a", "b", "c"].map((id) => dag.add(id, [dag.genesis], "liar 1"));
  const honest = dag.add("one", [twins[0]]).blueWork;
  assert.equal(dag.add("all", twins).blueWork, honest);
  assert.equal(dag.add("row", [dag.add("d", [twins[0]], "liar 1")]).blueWork, honest);
});

Deno.test("Dag: one order however blocks arrive, with every block after its parents", () => {
  const random = seeded(1);
  let reds = 0;
  for (let round = 0; round < 20; round++) {
    const blocks: Block[] = [];
    for (let at = 0; at < 150; at++) {
      const parents = at === 0 ? [] : [0, 1].map(() => blocks[Math.max(0, at - 1 - random.below(40))]);
      const ref = { id: `${random.below(1e9)}`, key: "k", number: 1 + random.below(200) };
      blocks.push({ ...ref, parents, payload: "" } as unknown as Block);
    }
    const shuffled: Block[] = [];
    for (const block of blocks) shuffled.splice(random.below(shuffled.length + 1), 0, block);
    const [first, second] = [blocks, shuffled].map((arriving) => {
      const dag = new Dag(() => 0);
      for (const block of arriving) dag.add(block, "");
      return dag.order(dag.tips)!;
    });
    const text = (order: typeof first) => order.map(({ block, isBlue }) => block.id + isBlue).join();
    assert.equal(text(first), text(second));
    const seen = new Set<string>();
    for (const { block } of first) {
      assert.ok(block.parents.every(({ id }) => seen.has(id)) && seen.add(block.id));
    }
    assert.equal(seen.size, blocks.length);
    reds += first.filter(({ isBlue }) => !isBlue).length;
  }
  assert.ok(reds > 0);
});
