import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import { Errno, NineError } from "../../../../os/mod.ts";
import { until } from "../../../../tests/support/slowness.ts";
import { reading } from "../../points/testing/points.ts";
import type { VaultStore } from "../../store/mod.ts";
import { type Copy, World } from "../testing/vaults.ts";

const MB = 1_000_000;
const FULL_BYTES = 4 * MB;
const EARLY = { onlyBegins: true, uploadsEarly: true };
const sizeOf = (world: World) => world.files().reduce((sum, path) => sum + statSync(path).size, 0);

/** Stores a file, and 3 MB after it, for which the volume begins another pack. */
async function writeFinished(copy: Copy, name: string, bytes: number): Promise<void> {
  await copy.write(name, randomBytes(bytes));
  await copy.store.caughtUp();
  await copy.write("last", randomBytes(3 * MB));
  await copy.store.caughtUp();
}

/** Uploads early, and ends the scan once the vault has that many full packs. */
function uploadEarly(copy: Copy, packs: number, wrap = (store: VaultStore) => store): Promise<void> {
  const scan = Promise.withResolvers<void>();
  copy.scan = scan.promise;
  return copy.update(EARLY, (store) => {
    const put = store.put.bind(store);
    store.put = (name, bytes) => {
      if (bytes.length >= FULL_BYTES && --packs === 0) scan.resolve();
      return put(name, bytes);
    };
    return wrap(store);
  });
}

/** Finishes the backup, checks it, and returns the bytes that this has uploaded. */
async function finish(copy: Copy): Promise<number> {
  const { world } = copy;
  let sent = 0;
  await copy.update({ audit: 0 }, (store) => {
    const put = store.put.bind(store);
    store.put = (name, bytes) => (sent += bytes.length, put(name, bytes));
    return store;
  });
  const { folder, problems } = await world.restore();
  assert.deepEqual([problems, copy.notices], [[], []]);
  const restored = await world.copy(folder);
  assert.deepEqual(restored.dump(), copy.dump());
  assert.deepEqual(await restored.read("film"), await copy.read("film"));
  assert.deepEqual(await reading(world, ({ vault }) => vault.audit(0)), [], "no object is left over");
  return sent;
}

async function assertHasNoState(world: World): Promise<void> {
  await assert.rejects(world.restore(), { errno: Errno.ENODATA });
}

Deno.test("an early upload follows the volume, stores no state, and spares the checkpoint its packs", async () => {
  await using world = new World();
  const copy = await world.copy();
  const uploading = uploadEarly(copy, 2);
  await until("the upload has begun", () => copy.memory.head !== undefined);
  await writeFinished(copy, "film", 9 * MB);
  await uploading;
  await assertHasNoState(world);
  assert.equal(copy.memory.head!.archive, undefined);
  assert.ok(await finish(copy) < 5 * MB);
});

Deno.test("the checkpoint drops the early packs that no file needs, and uploads those again that the vault has lost", async () => {
  await using world = new World();
  const copy = await world.copy();
  await writeFinished(copy, "film", 9 * MB);
  await uploadEarly(copy, 2);
  Deno.removeSync(world.files().find((path) => statSync(path).size >= FULL_BYTES)!);
  await copy.update({ audit: 0 });
  assert.match(copy.notices.pop()!, /1 object is missing. That is repaired now/);
  assert.deepEqual((await world.restore()).problems, []);

  await using other = new World();
  const purged = await other.copy();
  await writeFinished(purged, "film", 9 * MB);
  await uploadEarly(purged, 2);
  await purged.write("film", "cut");
  await purged.store.purge(["film"]);
  await finish(purged);
  assert.ok(sizeOf(other) < 4 * MB);
});

Deno.test("an early upload that is killed leaves no state, resumes at its last head, and leaves no garbage", async () => {
  await using world = new World();
  const copy = await world.copy();
  await writeFinished(copy, "film", 30 * MB);
  /** After this many full packs, the node changes nothing more in the vault. */
  const killedAfter = (packs: number) => (store: VaultStore) => {
    const killed = () => Promise.reject(new NineError("EINTR", "killed"));
    const put = store.put.bind(store);
    store.put = (name, bytes) => {
      if (bytes.length >= FULL_BYTES && --packs < 0) store.put = store.remove = killed;
      return packs < 0 ? killed() : put(name, bytes);
    };
    return store;
  };
  // The first kill comes before any head has a pack, and the second after one.
  for (const packs of [2, 6]) {
    await assert.rejects(uploadEarly(copy, Infinity, killedAfter(packs)), /killed/);
    await assertHasNoState(world);
    assert.equal(world.files().filter((path) => statSync(path).size >= FULL_BYTES).length, packs);
  }
  assert.ok(await finish(copy) < 18 * MB);
});

Deno.test("an early upload leaves a vault alone that has a state", async () => {
  await using world = new World();
  const copy = await world.copy();
  await copy.update();
  const before = world.files();
  await writeFinished(copy, "film", MB);
  copy.scan = new Promise(() => {});
  await copy.update(EARLY);
  assert.deepEqual(world.files(), before);
});
