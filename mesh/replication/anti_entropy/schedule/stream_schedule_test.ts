import assert from "node:assert/strict";
import { randomFrom } from "../../../../state/tree/testing/simulation.ts";
import { amount } from "../../../../tests/support/form.ts";
import { ScheduleWorld, type WorldOptions } from "./testing/schedule_world.ts";

function worldOf(count: number, seed = count, options: WorldOptions = {}): ScheduleWorld {
  const below = randomFrom(seed);
  return new ScheduleWorld(count, () => below(2 ** 30) / 2 ** 30, options);
}

function assertBelow(value: number, max: number, what: string): void {
  assert.ok(value < max, `${what}: ${value}, not below ${max}`);
}

Deno.test("StreamSchedule: a change costs one exchange for each copy, and no stream is kept at rest", () => {
  for (const count of [2, 5, 50, amount(200, 1000)]) {
    const world = worldOf(count).start();
    for (const from of new Set([0, count >> 1, count - 1])) {
      const { ms, exchanges, dials } = world.spread(from, `${from}`);
      assert.equal(exchanges, count - 1);
      // Periodic comparisons fall into the same time.
      assertBelow(dials, 2.5 * count, `dials among ${count}`);
      assertBelow(ms, 1000, `ms among ${count}`);
    }
    let streams = 0;
    for (let i = 0; i < 20; i++) {
      world.run(world.nowMs + 17_000);
      for (const node of world.nodes) streams += node.streams.size / 20 / count;
    }
    assertBelow(streams, 0.3, `streams at rest among ${count}`);
  }
});

Deno.test("StreamSchedule: changes go round holders that are paused, with and without gossip", () => {
  for (const [paused, hasGossip] of [[5, true], [5, false], [37, true], [37, false]] as const) {
    const world = worldOf(40).start();
    world.hasGossip = hasGossip;
    for (const node of world.nodes.slice(0, paused)) node.isPaused = true;
    world.renew();
    assertBelow(world.spread(39, "unaware").ms, 15_000, "ms while the holes are unknown");
    world.run(world.nowMs + 10 * 60_000);
    assertBelow(world.spread(38, "aware").ms, 500, "ms once they are known");
    for (const node of world.nodes) node.isPaused = false;
    world.renew();
    world.run(world.nowMs + 5000);
    assert.ok(world.isOne, "Resumed holders catch up at once");
  }
});

Deno.test("StreamSchedule: contents reach every whole copy, although most holders are on demand", () => {
  for (const every of [2, 10, 39]) {
    const world = worldOf(40);
    for (const node of world.nodes) node.isOnDemand = node.number % every !== 0;
    world.start();
    for (const from of [0, 1, 39]) {
      assertBelow(world.spread(from, `${from}`).ms, 2000, `ms from ${from}, every ${every}`);
    }
  }
});

Deno.test("StreamSchedule: holders that may exchange only with one server get each other's changes at once", () => {
  const world = worldOf(30);
  world.denies = (one, other) => one !== 17 && other !== 17;
  world.start();
  for (const from of [0, 17, 29]) assertBelow(world.spread(from, `${from}`).ms, 500, `ms from ${from}`);
  // The server's duty must not lapse.
  world.run(world.nowMs + 3600_000);
  assertBelow(world.spread(3, "later").ms, 500, "ms an hour later");
});

Deno.test("StreamSchedule: two groups find the one pair that their policies allow, and keep to it", () => {
  const world = worldOf(30);
  world.hasGossip = false;
  world.denies = (one, other) => one % 2 === 0 && other % 2 === 1 && !(one === 4 && other === 19);
  world.start();
  world.spread(0, "first", 6 * 60_000);
  assertBelow(world.spread(1, "second").ms, 10_000, "ms for the next change");
});

Deno.test("StreamSchedule: holders that see different groups converge, also without gossip", () => {
  for (let seed = 1; seed <= amount(40, 2000); seed++) {
    const below = randomFrom(seed);
    const count = 3 + below(12);
    const world = worldOf(count, seed, { failing: 0.1, degree: 2 + 2 * below(3) });
    world.hasGossip = below(2) === 0;
    for (let step = 0; step < 60; step++) {
      const node = world.nodes[below(count)];
      const other = below(count);
      const what = below(10);
      if (what < 3) node.isThere = !node.isThere;
      else if (what < 4) node.isPaused = !node.isPaused;
      else if (what < 6) world.cut(node.number, other);
      else world.change(node.number, `${step}`);
      if (what < 4) world.renew(3000);
      world.run(world.nowMs + below(below(4) === 0 ? 30_000 : 100));
    }
    for (const node of world.nodes) {
      node.isThere = true;
      node.isPaused = false;
    }
    world.renew(3000);
    world.run(world.nowMs + 60_000, () => world.isOne);
    assert.ok(world.isOne, `seed ${seed}: not one after a minute`);
    world.run(world.nowMs + 120_000);
    const { exchanges } = world.costs;
    world.run(world.nowMs + 600_000);
    assert.equal(world.costs.exchanges, exchanges, `seed ${seed}: exchanges go on at rest`);
  }
});

Deno.test("StreamSchedule: the periodic comparison finds a change of which no hint told", () => {
  const world = worldOf(12).start();
  const [node] = world.nodes;
  world.hasGossip = false;
  // The node never learns that the others are there, so it tells nobody.
  node.isPaused = true;
  world.renew();
  world.run(world.nowMs + 1);
  world.change(0, "untold");
  node.isPaused = false;
  world.run(world.nowMs + 8 * 60_000, () => world.isOne);
  assert.ok(world.isOne);
});
