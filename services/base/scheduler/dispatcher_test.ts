import assert from "node:assert/strict";
import { PRIORITIES } from "../../../lib/async/precedence.ts";
import { Random } from "../../../tests/fuzz/random.ts";
import { type Sent, Simulation } from "./testing/simulation.ts";
import { ACTIVE_MS, OUTRANKED } from "./pace.ts";
import type { SchedulerName } from "./schedulers.ts";
import { HELD_MAX, USER_BYTES_MAX } from "./session_queue.ts";
import type { Terms } from "./share.ts";

function simulation(terms: Record<string, Terms>, scheduler: SchedulerName = "priority"): Simulation {
  const world = new Simulation();
  world.dispatcher.setTerms(new Map(Object.entries(terms)));
  world.dispatcher.use(scheduler);
  return world;
}

const CLASSES = { urgent: { priority: "high" }, bulk: { priority: "low" } } as const;

Deno.test("Dispatcher: no request is lost, repeated or reordered, whatever changes while it waits", () => {
  const users = ["a", "b", "c", "d"];
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Random(seed);
    const world = new Simulation();
    const { dispatcher } = world;
    const sessions = [0, 1, 2].map(() => ({ queue: world.connect(), sent: [] as Sent[] }));
    const cancelled = new Set<Sent>();
    const some = (amount: number) => random.once(2) ? 1 + random.below(amount) : undefined;
    for (let step = 0; step < 500; step++) {
      const { queue, sent } = random.pick(sessions);
      const dice = random.below(100);
      if (dice < 72) {
        const user = random.below(users.length);
        const name = random.pick(["Tread", "Twrite", "Twalk", "Tclunk"]);
        sent.push(world.send(queue, users[user], {
          name,
          fids: Array.from({ length: name === "Twalk" ? 2 : 1 }, () => user * 10 + random.below(4)),
          bytes: name === "Tread" || name === "Twrite" ? random.below(5000) : 0,
          costMs: random.pick([0.01, 0.3, 3]),
          ...random.once(3) && { endMs: () => world.now() + random.below(300) },
        }));
      } else if (dice < 82 && sent.length > 0) {
        const job = random.pick(sent.slice(-20));
        const isHeld = job.startedMs === undefined && !cancelled.has(job);
        assert.equal(queue.cancel(job), isHeld, `seed ${seed}`);
        if (isHeld) cancelled.add(job);
      } else if (dice < 83) {
        queue.clear();
        for (const job of sent) if (job.startedMs === undefined) cancelled.add(job);
      } else if (dice < 88) dispatcher.use(random.pick(["priority", "round-robin"] as const));
      else if (dice < 91) {
        const terms = () => ({
          priority: random.pick(PRIORITIES),
          requests: some(50),
          bandwidth: some(20_000),
        });
        dispatcher.setTerms(new Map(users.filter(() => random.once(2)).map((user) => [user, terms()])));
      } else world.run(random.pick([0, 1, 50, 3000]));
    }
    world.run();

    const order = new Map(world.started.map((job, i) => [job, i]));
    assert.equal(order.size, world.started.length, `seed ${seed}: started twice`);
    for (const { sent, queue } of sessions) {
      assert.equal(queue.size, 0);
      for (const job of sent) assert.equal(order.has(job), !cancelled.has(job), `seed ${seed}`);
      // Only a Tclunk overtakes, and only requests on other fids.
      const latest = new Map<unknown, number>();
      for (const job of sent.filter((one) => order.has(one))) {
        for (const key of job.name === "Tclunk" ? job.fids : [job.account, ...job.fids]) {
          assert.ok(order.get(job)! >= (latest.get(key) ?? 0), `seed ${seed}: reordered`);
          latest.set(key, order.get(job)!);
        }
      }
    }
    assert.partialDeepStrictEqual(dispatcher.status(), { waiting: 0, throttled: 0, waitingBytes: 0 });
  }
});

Deno.test("Dispatcher: a limit holds over all connections of a user, and is reached", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Random(seed);
    const requests = 10 + random.below(100);
    const bandwidth = 100_000 + random.below(1_000_000);
    const world = simulation({ a: { requests }, b: { bandwidth } });
    for (let i = random.below(8); i >= 0; i--) {
      world.flood("a", 1 + random.below(16));
      const name = random.pick(["Tread", "Twrite"]);
      const later = random.once(2) && { endMs: () => world.now() + 1 };
      world.flood("b", 1 + random.below(16), { name, bytes: 8192 << random.below(6), ...later });
    }
    world.run(29_000);
    // The first second is the burst.
    const parts = [world.startedBy("a").length / requests, world.accounts.of("b").bytes / bandwidth];
    for (const seconds of parts) assert.ok(seconds > 27 && seconds <= 30.01, `seed ${seed}: ${parts}`);
  }
});

Deno.test("Dispatcher: a large write pays first, and neither starves nor holds up requests without data", () => {
  const world = simulation({ a: { bandwidth: 1000 } });
  const large = world.send(world.connect(), "a", { name: "Twrite", bytes: 10_000 });
  world.flood("a", 4, { name: "Twrite", bytes: 10 });
  const stat = world.send(world.connect(), "a", { name: "Tgetattr" });
  world.run(20_000);
  assert.deepEqual([stat, large].map(({ startedMs }) => Math.round(startedMs! / 1000)), [0, 9]);
});

Deno.test("Dispatcher: reads of small files pay for their bytes, not for the bytes asked for", () => {
  const world = simulation({ a: { bandwidth: 100_000 } });
  for (let i = 0; i < 50; i++) world.flood("a", 1, { bytes: 1 << 20, moves: 100 });
  world.run(4000);
  assert.ok(world.accounts.of("a").bytes > 450_000);
});

Deno.test("Dispatcher: lifting a limit frees its requests at once, and the end of a session leaves no timer", () => {
  const world = simulation({ a: { requests: 1 }, b: { requests: 1 } });
  const queues = ["a", "b"].map((user) => {
    const queue = world.connect();
    for (let i = 0; i < 10; i++) world.send(queue, user);
    return queue;
  });
  world.run(10);
  assert.partialDeepStrictEqual(world.dispatcher.status(), { waiting: 18, throttled: 18 });
  world.dispatcher.setTerms(new Map([["b", { requests: 1 }]]));
  queues[1].clear();
  world.run(1);
  assert.deepEqual([world.started.length, world.timers], [11, 0]);
});

Deno.test("Dispatcher: a session has room for a bounded number of requests, a user for bounded data", () => {
  const world = simulation({ a: { bandwidth: 1 } });
  const account = world.accounts.of("a");
  function fill(bytes: number): number {
    const queue = world.connect();
    while (queue.room(account, bytes) === undefined) world.send(queue, "a", { name: "Twrite", bytes });
    return queue.size;
  }
  assert.deepEqual([fill(USER_BYTES_MAX / 8), fill(USER_BYTES_MAX / 8), fill(2)], [8, 0, HELD_MAX]);
});

Deno.test("Dispatcher: a high request waits little behind a flood of low ones, in the node and at a server", () => {
  function longestMs(scheduler: SchedulerName, isRemote: boolean): number {
    const world = simulation(CLASSES, scheduler);
    let freeMs = 0;
    const sending = isRemote
      ? { endMs: () => freeMs = Math.max(freeMs, world.now()) + 0.2 }
      : { costMs: 0.05 };
    for (let i = 0; i < 4; i++) world.flood("bulk", 32, sending);
    const queue = world.connect();
    const waits: number[] = [];
    for (let atMs = 0; atMs < 300; atMs += 7.3) {
      const onEnd = () => atMs > 50 && waits.push(world.now() - atMs);
      world.after(atMs - world.now(), () => world.send(queue, "urgent", { ...sending, onEnd }));
    }
    world.run(400);
    assert.ok(world.startedBy("bulk").length > 1500);
    return Math.max(...waits);
  }
  for (const isRemote of [false, true]) {
    assert.ok(longestMs("priority", isRemote) * 5 < longestMs("round-robin", isRemote));
  }
});

Deno.test("Dispatcher: low does not starve behind slow high requests, nor behind its own reads that never end", () => {
  for (const costMs of [0.02, 0.125, 5]) {
    const world = simulation(CLASSES);
    world.flood("urgent", 200, { costMs });
    const queue = world.connect();
    for (let i = 0; i < 2 * OUTRANKED.low.window; i++) world.send(queue, "bulk", { endMs: () => 1e9 });
    const last = world.send(queue, "bulk");
    world.run(300 + 200 * costMs);
    assert.ok(last.startedMs !== undefined, `${costMs} ms each`);
  }
});

Deno.test("Dispatcher: the only active user skips the gate, unless limited", () => {
  const world = simulation({ a: { priority: "low" }, limited: { requests: 1000 } });
  const queue = world.connect();
  function loneAfter(user: string, ms: number): string | undefined {
    world.run(ms);
    world.send(queue, user);
    return world.dispatcher.lone?.name;
  }
  const long = ACTIVE_MS + 1;
  assert.deepEqual(
    [["a", 0], ["b", 0], ["a", 1], ["a", long], ["limited", 0], ["limited", long]].map(([user, ms]) =>
      loneAfter(user as string, ms as number)
    ),
    ["a", undefined, undefined, "a", undefined, undefined],
  );
});
