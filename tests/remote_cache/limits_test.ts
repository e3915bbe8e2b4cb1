/** The files that the cache must not keep, and the events that empty it. */
import assert from "node:assert/strict";
import { LEASES_MAX } from "../../9p/leases/mod.ts";
import { call, owned } from "../../mesh/remote_trees/mounts/testing/nodes.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { type FileServer, NineError } from "../../9p/mod.ts";
import { World } from "./world.ts";
import { readErrors } from "../../faces/client/control/error_log.ts";

Deno.test("the limits of the cache", async (t) => {
  await using world = await World.start();
  const far = await world.client(world.far);
  const tree = await world.client(world.near);
  const stat = (path: string) => world.run(tree.stat(`/n/far${path}`));
  const tripsOfStat = (path: string) => world.roundTrips(() => tree.stat(`/n/far${path}`));
  await far.writeFile("/host/note", "text");
  await stat("/host/note");

  await t.step("a control file is read only when a client reads it", async () => {
    let reads = 0;
    const counter = ctl({ count: { text: () => `${++reads}` } }, owned) as FileServer<object>;
    await world.far.policies.namespace.mount(counter, "/mem/control", call, {
      label: "counter",
      isExportable: true,
    });
    await world.run(Array.fromAsync(tree.list("/n/far/mem/control")));
    await stat("/mem/control/count");
    assert(await tripsOfStat("/mem/control/count") > 0);
    for (const expected of ["1", "2"]) {
      assert.equal(await world.run(tree.readText("/n/far/mem/control/count")), expected);
    }
  });

  await t.step("a change that inotify cannot see shows within a second", async () => {
    await stat("/host/note");
    assert.equal(await tripsOfStat("/host/note"), 0);
    await Deno.link(`${world.folder}/host/note`, `${world.folder}/elsewhere`);
    await Deno.writeTextFile(`${world.folder}/elsewhere`, "a longer text");
    await Deno.remove(`${world.folder}/elsewhere`);
    await world.pass(900);
    assert.equal((await stat("/host/note")).size, 13);
  });

  await t.step("mounts are told to forget attributes that a stalled link could not confirm", async () => {
    world.isStalled = true;
    const { qid } = await stat("/host/note");
    world.doubted.length = 0;
    await world.pass(1000);
    assert(world.doubted.includes(qid.path));
    assert(await tripsOfStat("/host/note") > 0);
  });

  await t.step("bytes that were read ahead are dropped when the file changes", async () => {
    await far.writeFile("/mem/large", new Uint8Array(1_000_000).fill(1));
    const file = await world.run(tree.open("/n/far/mem/large"));
    for (let page = 0; page < 20; page++) await world.run(file.readBytes(page * 4096, 4096));
    await far.writeFile("/mem/large", new Uint8Array(1_000_000).fill(2));
    await world.pass(100);
    const trips = await world.roundTrips(async () => {
      for (let page = 20; page < 200; page++) {
        assert.deepEqual(await file.readBytes(page * 4096, 4096), new Uint8Array(4096).fill(2));
      }
    });
    assert(trips < 20, `reading ahead did not resume: ${trips} round trips`);
  });

  await t.step("a directory that is held follows a rename on the other node", async () => {
    await far.mkdir("/mem/before");
    await far.writeFile("/mem/before/f", "text");
    await world.run(Array.fromAsync(tree.list("/n/far/mem")));
    const dir = await world.run(tree.walk("/n/far/mem/before"));
    await world.pass(700);
    await far.rename("/mem/before", "/mem/after");
    await world.pass(100);
    assert.equal((await world.run(dir.walk(["f"]).then((file) => file.getattr()))).size, 4);
  });

  await t.step(
    "a listing of more files than there are leases is whole, and the oldest leases go",
    async () => {
      await far.mkdir("/mem/many");
      await using dir = await far.walk("/mem/many");
      for (let i = 0; i < LEASES_MAX + 100; i++) await dir.make(`${i}`, { mode: 0o100644 });
      const classic = await world.client(world.near, "9P2000.u");
      const entries = await world.run(Array.fromAsync(classic.list("/n/far/mem/many")));
      assert.equal(new Set(entries.map(({ name }) => name)).size, LEASES_MAX + 100);
      assert.equal(await tripsOfStat(`/mem/many/${entries.at(-1)!.name}`), 0);
      assert.equal(await tripsOfStat(`/mem/many/${entries[0].name}`), 1);
    },
  );

  await t.step("an unused cache sends nothing", async () => {
    await world.pass(3000);
    const { bytes } = world;
    await world.pass(3000);
    assert.equal(world.bytes, bytes);
  });
});

Deno.test("another node gets the reasons of hosted servers, without the owner's part, and no others", async () => {
  await using world = await World.start();
  const tree = await world.client(world.near);
  const fails = (more: object) => ({
    text: () => Promise.reject(Object.assign(new NineError("EINVAL", "Write a city"), more)),
  });
  const server = ctl({ hosted: fails({ ownerMessage: "private" }), other: fails({}) }, owned) as FileServer<
    object
  >;
  await world.far.policies.namespace.mount(server, "/mem/s", call, { label: "s", isExportable: true });
  for (const [name, reason] of [["hosted", "Write a city"], ["other", "Invalid argument"]]) {
    await assert.rejects(world.run(tree.readText(`/n/far/mem/s/${name}`)), { code: "EINVAL" });
    assert.equal((await readErrors(tree)).findLast(({ code }) => code === "EINVAL")?.reason, reason);
  }
});
