import assert from "node:assert/strict";
import { noise } from "../../../tests/support/noise.ts";
import { MemoryS3 } from "../../../tests/vaults/memory_s3.ts";
import { BucketStore } from "../bucket/bucket_store.ts";
import { FOLDER, World } from "../exchange/testing/vaults.ts";
import { Scrubber } from "./scrubber.ts";

const NEVER = new AbortController().signal;

Deno.test("a scrub of a bucket reports damage, but not the objects that a later head has deleted", async () => {
  await using world = new World();
  const bucket = new MemoryS3();
  const client = bucket.client("alpha");
  world.connect = () => new BucketStore(client, NEVER, () => {});
  const copy = await world.copy();
  await copy.write("photo", noise(700_000, 1));
  await copy.update();
  const reports = [];
  let scrub = { dueMs: 0 };
  let beforeRead = () => {};
  const scrubber = new Scrubber({
    work: `${copy.store.folder}-work`,
    signal: NEVER,
    file: () => ({ place: { bucket: "tests" }, memory: { ...copy.memory, scrub } }),
    isUpdating: () => false,
    async peek() {
      const store = world.connect();
      await store.lock(FOLDER, "peek");
      const get = store.get.bind(store);
      store.get = async (name) => await beforeRead() ? undefined : await get(name);
      return store;
    },
    save: (progress) => Promise.resolve(void (scrub = progress)),
    onDamage: (damage) => Promise.resolve(void reports.push(...damage.values())),
    onError: (_, text) => reports.push(text),
  });

  let update;
  beforeRead = () => update ??= copy.write("note", "later").then(() => copy.update()).then(() => true);
  await scrubber.stepNow();
  assert.deepEqual([reports, scrub.pass?.after], [[], ""]);

  beforeRead = () => {};
  const [pack] = [...bucket.objects.values()].sort((a, b) => b.bytes.length - a.bytes.length);
  pack.bytes[1000] ^= 1;
  await scrubber.stepNow();
  assert.deepEqual(reports, ["changed"]);
  assert.ok(scrub.readMs > 0 && scrub.dueMs > Date.now());
});
