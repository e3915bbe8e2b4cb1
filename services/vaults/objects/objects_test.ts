import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { Errno } from "../../../os/mod.ts";
import { World } from "../exchange/testing/vaults.ts";
import { REF } from "../head/fields.ts";
import { type LockedStore, Objects } from "./objects.ts";

const TABLE_BYTES = 2 << 20;

function tableWith(noiseBytes: number): Uint8Array {
  const table = new Uint8Array(TABLE_BYTES);
  table.set(randomBytes(noiseBytes));
  return table;
}

Deno.test("writeTable stores exactly half of a table or all of it, and the spare gives it back", async () => {
  await using world = new World();
  await world.locked("create", async (store) => {
    const objects = new Objects(store);
    assert.equal((await objects.writeTable(tableWith(10))).zstd, undefined, "before format 3");
    objects.hasSpares = true;
    for (const [noiseBytes, part] of [[10, 0.5], [900_000, 0.5], [1_200_000, 1]]) {
      const table = tableWith(noiseBytes);
      const ref = REF.parse(await objects.writeTable(table));
      assert.equal(ref.bytes, TABLE_BYTES * part);
      await store.remove(ref.name);
      assert.deepEqual(await objects.read(ref), table);
      if (!ref.zstd) continue;
      const understated = { ...ref, zstd: { ...ref.zstd, plainBytes: 1000 } };
      await assert.rejects(objects.read(understated), { errno: Errno.EINVAL });
    }
    objects.compresses = () => true;
    const sparse = tableWith(10);
    const ref = await objects.writeTable(sparse);
    assert.equal(ref.bytes, TABLE_BYTES / 32);
    assert.deepEqual(await objects.read(ref), sparse);
  });
});

Deno.test("writeBehind has one object on its way to a slow vault, and its failure fails all later writes", async () => {
  const puts: PromiseWithResolvers<void>[] = [];
  const put = () => puts[puts.push(Promise.withResolvers()) - 1].promise;
  const objects = new Objects({ put } as unknown as LockedStore);
  const first = await objects.writeBehind(new Uint8Array(10));
  const second = objects.writeBehind(new Uint8Array(10));
  await setImmediate();
  assert.deepEqual([puts.length, objects.sound.size], [1, 0]);
  puts[0].resolve();
  await second;
  assert.deepEqual([puts.length, [...objects.sound]], [2, [first.name]]);
  puts[1].reject(new Error("The disk is full"));
  await assert.rejects(objects.written(), /full/);
  await assert.rejects(objects.write(new Uint8Array(10)), /full/);
  assert.equal(puts.length, 2);
});
