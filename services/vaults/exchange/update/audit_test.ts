import assert from "node:assert/strict";
import { duplexPair } from "../../../../lib/io/duplex_pair.ts";
import { noise } from "../../../../tests/support/noise.ts";
import { MemoryS3 } from "../../../../tests/vaults/memory_s3.ts";
import { BucketStore } from "../../bucket/bucket_store.ts";
import { FolderStore, lockWhenFree, OBJECT, RemoteStore, serveStore } from "../../store/mod.ts";
import { World } from "../testing/vaults.ts";

function cutLargestFile(world) {
  const [path] = world.files().sort((a, b) => Deno.statSync(b).size - Deno.statSync(a).size);
  Deno.truncateSync(path, 1000);
}

/** Each sets a world's vault up, and returns a function that shortens its largest object. */
const VAULTS = {
  "a folder": (world) => () => cutLargestFile(world),
  "a vault node"(world) {
    world.connect = () => {
      const [near, far] = duplexPair();
      // The far end frees its lock a moment after the near one has closed.
      const store = new FolderStore(`${world.root}/vault`);
      const lock = store.lock.bind(store);
      store.lock = (...args) => lockWhenFree({ lock }, ...args, new AbortController().signal);
      void serveStore(far, store, () => "write");
      return new RemoteStore(near);
    };
    return () => cutLargestFile(world);
  },
  "a bucket"(world) {
    const bucket = new MemoryS3();
    const client = bucket.client("alpha");
    world.connect = () => new BucketStore(client, new AbortController().signal, () => {});
    return () => {
      const [object] = [...bucket.objects.values()].sort((a, b) => b.bytes.length - a.bytes.length);
      object.bytes = object.bytes.slice(0, 1000);
    };
  },
};

for (const [kind, setUp] of Object.entries(VAULTS)) {
  Deno.test(`an audit that reads no sample finds and repairs a shortened object in ${kind}`, async () => {
    await using world = new World();
    const cut = setUp(world);
    const copy = await world.copy();
    await copy.write("photo", noise(300_000, 1));
    await copy.update();
    await copy.update({ audit: 0 });
    assert.deepEqual(copy.notices, []);
    cut();
    await copy.update({ audit: 0 });
    assert.equal(copy.notices.at(-1), "In the vault, 1 object is changed. That is repaired now");
    assert.deepEqual((await world.restore()).problems, []);
  });
}

/** A store that confirms the objects for which `isLost` is true, and does not keep them. */
function losing(store, isLost) {
  const put = store.put.bind(store);
  store.put = (name, bytes) => OBJECT.test(name) && isLost(bytes) ? Promise.resolve() : put(name, bytes);
  return store;
}

const LOSSES = { "a pack": (bytes) => bytes.length > 200_000, "all objects": () => true };

for (const [kind, setUp] of Object.entries(VAULTS)) {
  for (const [what, isLost] of Object.entries(LOSSES)) {
    Deno.test(`an update with an audit fails if ${kind} loses ${what} of that update, and the next one repairs it`, async () => {
      await using world = new World();
      setUp(world);
      const copy = await world.copy();
      await copy.write("note", "first");
      await copy.update();
      await copy.write("photo", noise(300_000, 1));
      await assert.rejects(copy.update({ audit: 0 }, (store) => losing(store, isLost)), /has not kept/);
      await copy.update();
      const { problems, folder } = await world.restore();
      assert.deepEqual(problems, []);
      assert.deepEqual(await (await world.copy(folder)).read("photo"), await copy.read("photo"));
    });
  }
}

Deno.test("a new object that a listing does not show yet is not lost", async () => {
  await using world = new World();
  const copy = await world.copy();
  await copy.write("note", "first");
  await copy.update();
  await copy.write("photo", noise(300_000, 1));
  await copy.update({ audit: 0 }, (store) => {
    const listings = new Map();
    const listSizes = store.listSizes.bind(store);
    store.listSizes = async (group) => new Map(await listings.getOrInsertComputed(group, listSizes));
    return store;
  });
  assert.deepEqual(copy.notices, []);
  assert.equal(copy.memory.damaged, undefined);
});

/** A world whose bucket passes each upload through `faults.keep`, which returns the bytes to keep, or undefined for none. */
function withFaultyBucket(world) {
  const bucket = new MemoryS3();
  const client = bucket.client("alpha");
  const faults = { keep: undefined };
  const { put } = client;
  client.put = (key, bytes, ...rest) => {
    const kept = faults.keep ? faults.keep(key.split("/").at(-1), bytes) : bytes;
    return kept ? put(key, kept, ...rest) : Promise.resolve(crypto.randomUUID());
  };
  world.connect = () => new BucketStore(client, new AbortController().signal, () => {});
  return { bucket, faults };
}

const HEAD_FAULTS = {
  "shortens both copies of the head": () => (key, bytes) =>
    key === "state" || key === "spare" ? bytes.slice(0, -1) : bytes,
  "drops the spare head": () => (key, bytes) => key === "spare" ? undefined : bytes,
  "drops the new head after it has granted the lease": () => {
    let writes = 0;
    return (key, bytes) => key === "state" && ++writes > 1 ? undefined : bytes;
  },
};

for (const [what, fault] of Object.entries(HEAD_FAULTS)) {
  Deno.test(`an update with an audit fails if a bucket ${what}, and the next one repairs it`, async () => {
    await using world = new World();
    const { faults } = withFaultyBucket(world);
    const copy = await world.copy();
    await copy.write("note", "first");
    await copy.update();
    // The first audit puts leftovers into the trash, which also writes the state.
    await copy.update({ audit: 0 });
    await copy.write("photo", noise(300_000, 1));
    faults.keep = fault();
    await assert.rejects(copy.update({ audit: 0 }), /has not kept/);
    faults.keep = undefined;
    await copy.update({ audit: 0 });
    const { problems, folder } = await world.restore();
    assert.deepEqual(problems, []);
    assert.deepEqual(await (await world.copy(folder)).read("photo"), await copy.read("photo"));
  });
}

Deno.test("an audit renews a bucket's outdated spare head, so that it can stand in for a lost head", async () => {
  await using world = new World();
  const { bucket, faults } = withFaultyBucket(world);
  const copy = await world.copy();
  await copy.write("note", "first");
  await copy.update();
  await copy.write("note", "second");
  faults.keep = HEAD_FAULTS["drops the spare head"]();
  await copy.update();
  faults.keep = undefined;
  await copy.update({ audit: 0 });
  bucket.objects.delete(bucket.objects.keys().find((key) => key.endsWith("/state")));
  const { folder } = await world.restore();
  assert.deepEqual(await (await world.copy(folder)).read("note"), await copy.read("note"));
});
