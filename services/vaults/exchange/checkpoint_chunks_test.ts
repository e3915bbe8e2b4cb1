import assert from "node:assert/strict";
import { decodeDescriptor } from "../../../state/chunks/mod.ts";
import { ROOT_INO } from "../../../state/store/mod.ts";
import { noise } from "../../../tests/support/noise.ts";
import { filesOf, reading } from "../points/testing/points.ts";
import { World } from "./testing/vaults.ts";

Deno.test("a checkpoint keeps every chunk of an old version that only a restore point still has", async () => {
  await using world = new World();
  const laptop = await world.copy();
  const { store } = laptop;
  const photo = noise(400_000, 1);
  await laptop.write("photo", photo);
  await laptop.update();
  const old = decodeDescriptor(store.index.node(store.index.edge(ROOT_INO, "photo")!.ino)!.content!);
  assert.ok(old.depth > 0, "the photo has several chunks");

  await laptop.write("photo", "overwritten");
  store.retain({ everything: 0, hourly: 0, daily: 0 });
  await store.collect();
  assert.equal(store.index.chunks.find(old.id!), undefined, "the node has forgotten the photo");
  await laptop.update({ checkpoints: "now" });

  assert.deepEqual((await reading(world, (points, [first]) => filesOf(points, first))).get("/photo"), photo);
});
