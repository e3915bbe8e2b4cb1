// @ts-nocheck A test needs no types.
import assert from "node:assert/strict";
import { duplexPair } from "../../../../lib/io/duplex_pair.ts";
import { noise } from "../../../../tests/support/noise.ts";
import { MemoryS3 } from "../../../../tests/vaults/memory_s3.ts";
import { BucketStore } from "../../bucket/bucket_store.ts";
import { FolderStore, lockWhenFree, RemoteStore, serveStore } from "../../store/mod.ts";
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
