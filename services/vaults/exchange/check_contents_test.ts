import assert from "node:assert/strict";
import { noise } from "../../../tests/support/noise.ts";
import { restore } from "./restore.ts";
import { World } from "./testing/vaults.ts";

Deno.test("a check without room for the contents names only the file that a bad bit has hit", async () => {
  await using world = new World();
  const copy = await world.copy();
  for (let i = 1; i <= 10; i++) await copy.write(`${i}.jpg`, noise(100_000, i));
  await copy.update();
  const [pack] = world.files().sort((a, b) => Deno.statSync(b).size - Deno.statSync(a).size);
  Deno.writeFileSync(pack, Deno.readFileSync(pack).map((byte, i) => i === 300_000 ? byte ^ 1 : byte));
  const job = { opener: { paperKey: world.paperKey }, into: world.path(), readsAll: true, isOnDemand: true };
  const { lacking } = await world.locked("read", (store) => restore(job, store));
  assert.equal(lacking.count, 1);
});
