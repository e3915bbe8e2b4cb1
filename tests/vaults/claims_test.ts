/** The only copy of evicted contents outlasts kills, other writers and a vault that misbehaves. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { BoundedWorld, contentOf, type Member } from "./bounded_world.ts";
import { snapshotsDigest } from "../../services/vaults/job/mod.ts";
import { slow } from "../support/form.ts";

const NOW = { checkpoints: "now" } as const;

async function evicted(member: Member, name: string, size: number) {
  await member.copy.write(name, contentOf(size));
  await member.update();
  await member.evict();
  assert.ok(member.copy.store.index.counts().contentBytes < 50_000);
}

slow.test("a kill at each step of evicting, and of freeing", async () => {
  await using all = new BoundedWorld();
  const one = await all.add(true);
  await evicted(one, "kept", 700_000);
  let steps = 0;
  do await one.check(); while (await one.evict(steps++));
  assert.ok(steps > 8);
  for (steps = 0;; steps++) {
    // A pack that is mostly garbage, so the checkpoint must move the only copy of the rest.
    await one.copy.write("moved", contentOf(20_000 + steps));
    await evicted(one, "garbage", 600_000 + steps);
    await one.purge("garbage");
    all.bucket.nowMs += 2 * 86_400_000;
    const isKilled = await one.update({ ...NOW, audit: 0 }, steps);
    await one.check();
    if (!isKilled) break;
    await one.update(NOW);
    await all.sweep();
    await one.update(NOW);
    await one.update({ audit: 0 });
  }
  assert.ok(steps > 20);
  await all.sweep();
  await all.restore();
  // Each step leaves one version of the small file.
  assert.ok(all.bytes < 1e6 + steps * 25_000, `${all.bytes} bytes are left`);
});

Deno.test("a pack goes when all claimants have released it, unless a record uses it again", async () => {
  await using all = new BoundedWorld();
  const one = await all.add(true);
  const other = await all.add(true);
  const forgetAll = async (name: string) => {
    for (const member of [one, other, one, other, one]) {
      await member.purge(name).then(() => member.update());
    }
    for (const member of [one, other]) await member.copy.store.collect();
  };
  await evicted(one, "photo", 2e6);
  await forgetAll("photo");
  await one.update(NOW);
  assert.ok(one.copy.memory.head!.claims!.some(({ released }) => released.length > 0));
  await other.copy.write("again", contentOf(2e6));
  await other.update();
  await one.update();
  await one.snapshot("never fetched");
  // Its checkpoint for the snapshot would take the release back too.
  one.copy.memory = { ...one.copy.memory, snapshots: snapshotsDigest(one.copy.store) };
  await forgetAll("again");
  await other.update(NOW);
  await all.sweep(other);
  await one.check();

  await one.unsnapshot("never fetched");
  await forgetAll("again");
  for (const member of [one, other]) await member.update(NOW);
  await all.sweep();
  assert.ok(all.bytes < 1e6, `${all.bytes} bytes are left`);
});

Deno.test("a lost pack is no problem once all of it is stored again, although an absent replica claims it", async () => {
  await using all = new BoundedWorld();
  const [one] = [await all.add(true), await all.add(true)];
  await one.copy.write("photo", contentOf(2e6));
  await one.update();
  const { objects } = all.bucket;
  objects.delete([...objects].find(([, { bytes }]) => bytes.length > 1.5e6)![0]);
  await assert.rejects(all.restore(), /1 object is missing/);
  await one.update({ audit: Infinity });
  await all.restore();
});

Deno.test("a vault that loses its state, or a pack for a while", async (t) => {
  await using all = new BoundedWorld();
  const one = await all.add(true);
  const whole = await all.add(false);
  const { objects } = all.bucket;
  const heads = () => [...objects].filter(([key]) => /state|spare/.test(key));

  await t.step("an old head", async () => {
    const old = heads();
    await evicted(one, "first", 700_000);
    for (const entry of old) objects.set(...entry);
    await all.sweep(one);
    await one.check();
    await all.restore();
  });

  await t.step("a lost head, which a replica rebuilds that has not seen the last packs", async () => {
    await whole.update();
    await evicted(one, "second", 800_000);
    for (const [key] of heads()) objects.delete(key);
    await whole.update();
    await all.sweep(whole);
    await all.sweep(one);
    await one.check();
    await all.restore();
  });

  await t.step("a pack that comes back", async () => {
    await evicted(one, "third", 2e6);
    const pack = [...objects].find(([, { bytes }]) => bytes.length > 1.5e6)!;
    objects.delete(pack[0]);
    await all.sweep(one);
    await assert.rejects(one.check());
    objects.set(...pack);
    await all.sweep(one);
    await one.check();
    await all.restore();
  });

  await t.step("a damaged index of the catalog", async () => {
    await one.evict();
    const path = `${one.copy.store.folder}-work/catalog.sqlite`;
    {
      using db = new DatabaseSync(path);
      db.exec("DELETE FROM chunk");
    }
    await assert.rejects(one.update(NOW), /index .* was damaged/);
    await one.update(NOW);
    await all.sweep(one);
    await Deno.writeTextFile(path, "no database");
    await one.check();
  });
});
