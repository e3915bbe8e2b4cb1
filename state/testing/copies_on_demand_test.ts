/** On-demand cases that the random schedules of `copies_apart_test.ts` seldom reach. */
import assert from "node:assert/strict";
import { randomFrom } from "../tree/testing/simulation.ts";
import { World } from "./world.ts";

async function withCopies(
  copies: number,
  onDemand: readonly number[],
  act: (world: World) => Promise<void>,
): Promise<void> {
  const world = await World.open({ copies, onDemand, log: () => {} });
  try {
    await act(world);
    for (const copy of world.copies) copy.check();
  } finally {
    world.close();
  }
}

Deno.test("a write over freshly fetched contents survives a power loss, since those are durable first", async () => {
  for (let lossSeed = 1; lossSeed < 5; lossSeed++) {
    await withCopies(2, [1], async (world) => {
      const { reads, copies: [, copy] } = world;
      assert.throws(() => copy.read("b"), /is missing here/);
      assert.ok(await reads.of(1, randomFrom(5)).bring(copy.row("b"), 6, 12));
      copy.append("b", "and on\n");
      await copy.sync();
      // The restart itself checks that all logged writes became versions.
      world.copies[1] = await copy.restart(lossSeed);
      assert.equal(world.copies[1].read("b"), "begun\nand on\n");
    });
  }
});

Deno.test("a text whose base both replicas lack is merged as soon as a third supplies it", async () => {
  await withCopies(3, [0, 1], async ({ copies, meetings }) => {
    const [a, b, whole] = copies;
    a.write("d.md", "of a\nbegun\n");
    b.write("d.md", "begun\nof b\n");
    for (const copy of [a, b]) await copy.catchUp();
    await meetings.quiet([0, 1]);
    assert.equal(a.tree().filter((line) => line.startsWith("d.md")).length, 2, "both, side by side");
    for (const pair of [[0, 2], [0, 1]]) await meetings.quiet(pair);
    for (const copy of [a, b, whole]) {
      assert.deepEqual(copy.tree().filter((line) => line.startsWith("d.md")), [
        "d.md = of a\nbegun\nof b\n",
      ]);
    }
  });
});

Deno.test("contents fetched for a cancelled read are entered once the replica becomes whole", async () => {
  await withCopies(2, [1], async ({ copies: [whole, copy], meetings }) => {
    whole.write("e", "later\n");
    await whole.catchUp();
    // Sync twice, so that no records or statements are left to exchange.
    for (let round = 0; round < 2; round++) await meetings.quiet([1, 0]);
    const [id] = copy.lacking(copy.row("e"));
    assert.ok(copy.writer.copy.demandStore.putChunk(id, whole.writer.copy.demandStore.chunk(id)!));
    await meetings.quiet([1, 0], "whole");
    assert.equal(copy.read("e"), "later\n");
  });
});
