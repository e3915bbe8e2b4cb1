import assert from "node:assert/strict";
import { slow } from "../support/form.ts";
import { seeds } from "../support/seeds.ts";
import { Random } from "../fuzz/random.ts";
import { flush, leave, remove } from "./deeds.ts";
import { end, scheduleOf, simulate, simulateMany } from "./schedule.ts";
import type { SimulatedNode } from "./simulated_node.ts";
import { type Joining, type Neglect, World } from "./world.ts";

Deno.test("members and their copies become one, whatever some say", async () => {
  for (const seed of seeds(4, 40)) await simulateMany(seed, 1);
});

Deno.test("they do so in an overlay too, on a ring and where all are neighbours", async () => {
  for (const seed of seeds(2, 40)) for (const degree of [2, 6]) await simulateMany(seed, 1, { degree });
});

slow.test("schedules that failed once: a crash after leaving, a join at a removed admin, a new role in mid-exchange, nobody left to ask, the same text twice", async () => {
  for (const seed of [200, 962, 1556, 2467, 33137, 33157, 41738, 42233]) await simulate(scheduleOf(seed));
});

Deno.test("schedules that failed once: a leaver names another's author, a directory wins a name that one file has twice, a void removal", async () => {
  for (const seed of [13904, 14638, 63195]) await simulate(scheduleOf(seed));
});

/** The first node is an admin. */
async function worldOf(roles: readonly Joining["role"][], neglects?: Neglect): Promise<World> {
  const nodes = roles.map((role) => ({ role, isHonest: true }));
  const world = new World({ nodes, random: new Random(1), neglects });
  await world.run(5000);
  return world;
}

function write(world: World, node: SimulatedNode, name: string): void {
  node.copy.tree.write(name, world.tokens.make());
  flush(world, node);
}

const has = ({ copy }: SimulatedNode, name: string) => copy.tree.find(`/${name}`) !== undefined;

Deno.test("what somebody wrote who has left comes by way of a reader, too", async () => {
  const world = await worldOf(["admin", "member", "reader"]);
  const [leaver, away, reader] = world.nodes;
  await world.part(away, 1);
  write(world, leaver, "letter");
  await world.run(5000);
  await leave(world, leaver);
  await world.heal();
  await world.run(60_000);
  assert.deepEqual([reader, away].map((node) => has(node, "letter")), [true, true]);
  await end(world, new Random(1));
});

for (const neglects of [undefined, "taken"] as const) {
  Deno.test(`what was taken before a removal was heard comes to all, ${neglects ? "if it is told" : "as it is told"}`, async () => {
    const world = await worldOf(["admin", "member", "admin", "member", "reader"], neglects);
    const [remover, removed, taker, away, reader] = world.nodes;
    await world.part(remover, 1);
    await world.part(away, 2);
    write(world, removed, "late");
    await world.run(5000);
    await remove(world, remover, removed);
    await world.part(remover, 0);
    await world.run(5000);
    await world.part(remover, 3);
    await leave(world, taker);
    await world.part(away, 0);
    await world.run(60_000);
    assert.equal(has(reader, "late"), true);
    assert.equal(has(away, "late"), neglects === undefined);
  });
}

for (const neglects of [undefined, "appeals"] as const) {
  Deno.test(`two parts that removed each other's members ${neglects ? "stay two unless they ask" : "become one"}`, async () => {
    const world = await worldOf(["admin", "admin", "admin"], neglects);
    const [founder, one, other] = world.nodes;
    await world.part(founder, 1);
    await remove(world, one, founder);
    await remove(world, founder, one);
    await world.run(5000);
    await world.heal();
    await world.run(60_000);
    // The founder is senior.
    const isIn = ({ key }: SimulatedNode, as: SimulatedNode) => !as.membership.members.get(key)!.removed;
    assert.deepEqual([isIn(founder, other), isIn(one, other)], neglects ? [false, true] : [true, false]);
  });
}

Deno.test("the simulation notices where nobody looks at who may change the volume", async () => {
  // Of thirty schedules about one tells.
  for (let seed = 18; seed < 200; seed++) {
    try {
      await simulate(scheduleOf(seed), { neglects: "rights" });
    } catch (thrown) {
      return assert.match(String(thrown), /could not write record/);
    }
  }
  assert.fail("It did not notice");
});
