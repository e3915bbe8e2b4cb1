/** A change travels together with the check of its names, which is a Tif. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { Client } from "../../9p/mod.ts";
import { type Condition, condition, CONDITIONS_MAX, NOFID } from "../../9p/leases/mod.ts";
import type { GatedRequest } from "../../9p/server/gated_request.ts";
import { listeners } from "../../services/base/listeners/service.ts";
import { seeded } from "../../state/disk/random.ts";
import { seeds } from "../support/seeds.ts";
import { checkChanges } from "./checked_changes.ts";
import { World } from "./world.ts";

for (const top of ["/mem", "/host"]) {
  Deno.test(`a change in ${top} takes one round trip, and misses a folder that moves in that moment`, async () => {
    await using world = await World.start();
    await checkChanges(world, top, 1);
  });
}

Deno.test("a program can still change the files of its working folder after that has moved", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near);
  await far.mkdir("/mem/d");
  await far.writeFile("/mem/d/f", "text");
  const dir = await world.run(tree.walk("/n/far/mem/d"));
  await far.rename("/mem/d", "/mem/moved");
  await world.pass(3000);
  await world.run(dir.unlink("f", false));
  await assert.rejects(far.stat("/mem/moved/f"), { code: "ENOENT" });
});

Deno.test("the server's rules for a Tif", async (t) => {
  await using world = await World.start();
  const far = await world.client(world.far);
  await far.writeFile("/mem/f", "text");
  const peer = await world.peer();
  const { client } = peer;
  const dir = await peer.walk("/mem");
  const file = await peer.walk("/mem/f");
  const holds: Condition = { fid: dir.fid, wname: ["f"], file: file.qid.path };
  const chmod = () => file.setattr({ mode: 0o600 });

  await t.step("a request has no effect unless there are conditions and all of them hold", async () => {
    const before = await far.stat("/mem/f");
    const failing: Condition[] = [
      { ...holds, file: dir.qid.path },
      { ...holds, wname: ["missing"], file: dir.qid.path },
      { ...holds, wname: ["f", "below"] },
      { ...holds, wname: ["..", "mem", "f"] },
      { ...holds, fid: NOFID },
    ];
    for (const one of failing) {
      await assert.rejects(provided(client, [holds, one], chmod), { code: "ESTALE" });
    }
    await assert.rejects(provided(client, [], chmod), { code: "ESTALE" });
    assert.equal((await far.stat("/mem/f")).mode, before.mode);
    await provided(client, [holds], chmod);
    assert.equal((await far.stat("/mem/f")).mode & 0o777, 0o600);
  });

  await t.step("a Tremove takes none, since it could not fail without effect", async () => {
    await assert.rejects(provided(client, [holds], () => client.rpc("Tremove", { fid: file.fid })), {
      code: "EINVAL",
    });
    assert.equal(await far.readText("/mem/f"), "text");
  });

  await t.step("random conditions let a request pass only if each is the true one", async () => {
    for (const seed of seeds(1, 100)) {
      const random = seeded(seed);
      const part = <K extends keyof Condition>(key: K) =>
        (random.chance(0.8) ? holds : condition.any((below) => random.below(below)))[key];
      for (let round = 0; round < 200; round++) {
        const conditions = [0, 1].map(() => ({ fid: part("fid"), wname: part("wname"), file: part("file") }));
        const changing = provided(client, conditions, chmod);
        if (conditions.every((one) => isDeepStrictEqual(one, holds))) await changing;
        else await assert.rejects(changing, { code: "ESTALE" }, `LUX9_SEED=${seed}`);
      }
    }
  });

  await t.step("too many conditions are refused, and so is the request behind them", async () => {
    const tooMany = Array.from({ length: CONDITIONS_MAX + 1 }, () => holds);
    await assert.rejects(provided(client, tooMany, () => dir.unlink("f", false)));
    assert.equal(await far.readText("/mem/f"), "text");
  });
});

Deno.test("conditions wait with their request for the scheduler, which counts their bytes", async () => {
  await using world = await World.start();
  const far = await world.client(world.far);
  await far.writeFile("/mem/f", "text");
  const held = Promise.withResolvers<GatedRequest>();
  const submit = (job: GatedRequest) => job.name === "Tsetattr" ? held.resolve(job) : job.start(() => {});
  const gate = { queue: () => ({ size: 0, submit, room() {}, clear() {} }) };
  const { accounts } = world.far.services.get(listeners).engine;
  Object.defineProperty(accounts, "gate", { get: () => gate, set() {} });
  const peer = await world.peer();
  const file = await peer.walk("/mem/f");
  const holds = { fid: (await peer.walk("/mem")).fid, wname: ["f"], file: file.qid.path };
  const changing = provided(peer.client, [holds, holds], () => file.setattr({ mode: 0o600 }));
  const job = await held.promise;
  job.keep();
  // The Tsetattr has 60 bytes, and the Tif 36.
  assert.equal(job.size, 96);
  await far.rename("/mem/f", "/mem/g");
  job.start(() => {});
  await assert.rejects(changing, { code: "ESTALE" });
});

/** Sends the first request of `act` behind a Tif. */
function provided(client: Client, conditions: Condition[], act: () => Promise<unknown>): Promise<unknown> {
  const waiting = [conditions];
  client.observer = { conditionsOf: () => waiting.pop(), sent() {}, answered() {} };
  return act();
}
