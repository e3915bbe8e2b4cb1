/** The one test of a whole backup and restore among the light tests. Keep it short. */
// The quick tier's round trip through a backup and its restore.
import assert from "node:assert/strict";
import { noise } from "../../tests/support/noise.ts";
import { World } from "./exchange/testing/vaults.ts";
import { textsOf } from "./points/testing/points.ts";

Deno.test("after the loss of a volume, the paper key restores its files and their earlier versions", async () => {
  await using world = new World();
  const laptop = await world.copy();
  const photo = noise(300_000, 1);
  await laptop.write("photo", photo);
  await laptop.write("notes", "first");
  await laptop.update();
  await laptop.write("notes", "second");
  await laptop.update();
  const tree = laptop.dump();
  await laptop.close();
  await Deno.remove(laptop.store.folder, { recursive: true });

  const { folder, problems, fileBytes } = await world.restore();
  assert.equal(fileBytes, photo.length + "second".length);
  assert.deepEqual(problems, []);
  const restored = await world.copy(folder);
  assert.deepEqual(restored.dump(), tree);
  assert.deepEqual(await restored.read("photo"), photo);
  assert.deepEqual(await textsOf(world, "/notes"), ["first", "second"]);
});
