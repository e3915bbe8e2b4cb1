import assert from "node:assert/strict";
import { randomFrom } from "../../../../state/tree/testing/simulation.ts";
import { amount } from "../../../../tests/support/form.ts";
import { AntiEntropySchedule } from "./anti_entropy_schedule.ts";
import { ScheduleWorld } from "./testing/schedule_world.ts";

/** From 0 to 1. */
function random(seed: number): () => number {
  const below = randomFrom(seed);
  return () => below(2 ** 30) / 2 ** 30;
}

Deno.test("AntiEntropySchedule: all nodes converge soon after changes, connections and failures stop", () => {
  for (let seed = 1; seed <= amount(300, 5000); seed++) {
    const below = randomFrom(seed);
    const count = 2 + below(6);
    const world = new ScheduleWorld(count, random(seed), { failing: 0.1 });
    for (let step = 0; step < 60; step++) {
      const a = below(count);
      const b = below(count);
      const what = below(10);
      if (what < 4) world.connect(a, b);
      else if (what < 6) world.cut(a, b);
      else world.change(a, `${step}`);
      world.run(world.nowMs + below(100));
    }
    // A chain of connections is enough.
    for (let i = 1; i < count; i++) world.connect(i - 1, i);
    const startMs = world.nowMs;
    world.run(startMs + 10 * 60_000, () => world.isOne);
    assert.ok(world.isOne, `seed ${seed}: not one after 10 min`);
    const tookMs = world.nowMs - startMs;
    // One exchange in ten fails, so some fail many times in a row.
    assert.ok(tookMs < 45_000, `seed ${seed}: one after ${tookMs} ms`);
  }
});

Deno.test("AntiEntropySchedule: where all pairs hold a stream, one change costs messages in proportion to nodes", () => {
  for (const count of [5, 25]) {
    const world = new ScheduleWorld(count, random(count));
    for (let a = 0; a < count; a++) for (let b = 0; b < a; b++) world.connect(a, b);
    for (const node of world.nodes) node.isThere = true;
    world.run(1000);
    for (const from of [0, count >> 1, count - 1]) {
      const { hints, exchanges } = world.spread(from, `${from}`);
      assert.ok(
        hints + exchanges < 2.5 * count,
        `${hints} and ${exchanges} for a change on node ${from} of ${count}`,
      );
    }
  }
});

Deno.test("AntiEntropySchedule: a node that was away catches up from one peer at a time, and from the next if that one is slow", () => {
  const schedule = new AntiEntropySchedule({ random: () => 0.5 });
  schedule.changed("5-a", false);
  for (const key of ["b", "c", "d"]) {
    schedule.met(key, true, 0);
    schedule.heard(key, key === "d" ? "7-other" : "9-x", [], false, 0);
  }
  const now = (ms: number) => schedule.due(ms).now.map(({ peer }) => peer);
  assert.deepEqual(now(0), ["b", "d"]);
  for (const key of ["b", "d"]) schedule.began(key, 0);
  const { now: none, nextMs } = schedule.due(10);
  assert.deepEqual(none, []);
  assert.ok(schedule.declines("c", "9-x", 10));
  assert.ok(!schedule.declines("c", "10-y", 10) && !schedule.declines("c", "3-z", 10));
  assert.deepEqual(now(nextMs), ["c"]);
  // The others need not send the same records. A peer that has them too gets one hint.
  schedule.changed("9-x", false);
  schedule.ended("b", "9-x", nextMs);
  assert.deepEqual(schedule.due(nextMs + 1).now, [{ peer: "c", act: "tell" }]);
  assert.deepEqual(now(nextMs + 2), []);
});

Deno.test("AntiEntropySchedule: a promise to tell a peer does not delay records that are newer than the promise", () => {
  const schedule = new AntiEntropySchedule({ random: () => 0.5 });
  schedule.changed("1-a", false);
  for (const key of ["b", "c"]) schedule.met(key, true, 0);
  schedule.heard("b", "2-b", ["c"], false, 0);
  assert.deepEqual(schedule.due(1).now, [{ peer: "b", act: "exchange" }]);
  schedule.changed("3-a", false);
  assert.deepEqual(schedule.due(1).now.map(({ peer }) => peer), ["b", "c"]);
});

Deno.test("AntiEntropySchedule: a local change reaches a peer although another peer, far ahead, never keeps its promise", () => {
  for (const [leads, act] of [[true, "exchange"], [false, "tell"]] as const) {
    const schedule = new AntiEntropySchedule({ random: () => 0.5 });
    schedule.changed("1-a", false);
    schedule.met("stuck", true, 0);
    schedule.met("c", leads, 0);
    schedule.heard("stuck", "9-s", ["c"], false, 0);
    schedule.began("stuck", 0);
    schedule.changed("2-a", false);
    const { nextMs } = schedule.due(1);
    // Repeating the promise does not extend the wait.
    schedule.heard("stuck", "10-s", ["c"], false, 14_000);
    assert.equal(nextMs, 15_000);
    assert.deepEqual(schedule.due(nextMs).now, [{ peer: "c", act }]);
  }
});

Deno.test("AntiEntropySchedule: checks a peer soon after another one withdraws its promise to tell it", () => {
  const schedule = new AntiEntropySchedule({ random: () => 0.5 });
  schedule.changed("1-a", false);
  for (const key of ["b", "c"]) schedule.met(key, false, 0);
  schedule.heard("b", "2-b", ["c"], false, 0);
  schedule.changed("2-b", false);
  assert.deepEqual(schedule.due(10_000).now, []);
  schedule.heard("b", "2-b", [], false, 10_000);
  assert.deepEqual(schedule.due(13_000).now, [{ peer: "c", act: "tell" }]);
});

/** A schedule with one peer, in an exchange that began at 0 ms. */
function exchanging(leads: boolean, has: string, lacks = false): AntiEntropySchedule {
  const schedule = new AntiEntropySchedule({ random: () => 0.5 });
  schedule.changed("1-a", lacks);
  schedule.met("b", leads, 0);
  schedule.heard("b", has, [], false, 0);
  schedule.due(0);
  schedule.began("b", 0);
  return schedule;
}

Deno.test("AntiEntropySchedule: a change that comes while an exchange ends is not lost, on either side", () => {
  const follower = exchanging(false, "0-b");
  follower.changed("2-a", false);
  follower.ended("b", "1-a", 0);
  assert.deepEqual(follower.due(0).now, [{ peer: "b", act: "tell" }]);

  const leader = exchanging(true, "0-b");
  leader.heard("b", "2-b", [], false, 0);
  leader.ended("b", "1-a", 0);
  assert.deepEqual(leader.due(0).now, [{ peer: "b", act: "exchange" }]);
});

Deno.test("AntiEntropySchedule: a leading peer is told at once when its refused records become acceptable", () => {
  const schedule = exchanging(false, "2-b");
  schedule.ended("b", "2-b", 0);
  schedule.due(0);
  schedule.allowed();
  assert.deepEqual(schedule.due(1).now, [{ peer: "b", act: "tell", lacks: true }]);
});

Deno.test("AntiEntropySchedule: missing contents are asked for again, after a failure and after the peer had none", () => {
  for (const has of [undefined, "1-a"]) {
    const schedule = exchanging(true, "1-a", true);
    schedule.ended("b", has, 0);
    assert.deepEqual(schedule.due(5000).now, [{ peer: "b", act: "exchange" }]);
  }
});

Deno.test("AntiEntropySchedule: an exchange that has failed for hours is still tried within seconds", () => {
  const schedule = exchanging(true, "2-b");
  for (let i = 0; i < 1000; i++) schedule.ended("b", undefined, 0);
  assert.deepEqual(schedule.due(15_000).now, [{ peer: "b", act: "exchange" }]);
});
