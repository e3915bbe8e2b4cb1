import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { NineError } from "../../../os/mod.ts";
import { MemoryS3 } from "../../../tests/vaults/memory_s3.ts";
import { folderName, HEADS, type LockMode, UNREADABLE_HEAD } from "../store/mod.ts";
import { BucketStore } from "./bucket_store.ts";
import type { S3 } from "./s3.ts";

const FOLDER = folderName("0".repeat(32));
const DAY_MS = 86_400_000;

const objectOf = (serial: number): string => String(serial).repeat(32);
const headOf = (serial: number): string =>
  `${String(serial).padStart(12, "0")}-${hash("sha256", Uint8Array.of(serial)).slice(0, 32)}`;

async function locked<T>(s3: S3, mode: LockMode, act: (store: BucketStore) => Promise<T>): Promise<T> {
  let released: Promise<void> | undefined;
  const store = new BucketStore(s3, new AbortController().signal, (release) => released = release);
  try {
    await store.lock(FOLDER, mode);
    return await act(store);
  } finally {
    store.close();
    await released;
  }
}

/** Stores one object and a head that needs it. Each has the serial as its only byte. */
async function commit(store: BucketStore, serial: number): Promise<void> {
  for (const name of [objectOf(serial), `${headOf(serial)}.head`, `${headOf(serial)}.spare`]) {
    await store.put(name, Uint8Array.of(serial));
  }
}

async function bucketWithHead(): Promise<MemoryS3> {
  const bucket = new MemoryS3();
  await locked(bucket.client("alpha"), "create", (store) => commit(store, 1));
  return bucket;
}

/** The serial of the head that a restore finds. Its object must be there. */
function restorable(bucket: MemoryS3): Promise<number | undefined> {
  return locked(bucket.client("reader"), "read", async (store) => {
    const name = (await store.list(HEADS)).at(-1);
    if (name === undefined) return undefined;
    const [serial] = (await store.get(name))!;
    assert.deepEqual(await store.get(objectOf(serial)), Uint8Array.of(serial));
    return serial;
  });
}

/** Runs `act` on new buckets. Each of its requests fails in turn, once without effect and once with its reply lost. */
async function* withEachFailure(
  act: (store: BucketStore) => Promise<void>,
): AsyncGenerator<{ bucket: MemoryS3; isDone: boolean }> {
  for (const hasEffect of [false, true]) {
    let requests = 0;
    for (let failing = 0; failing <= requests; failing++) {
      const bucket = await bucketWithHead();
      requests = 0;
      const s3 = bucket.client("alpha", (request) => {
        if (requests++ !== failing) return Promise.try(request);
        if (hasEffect) request();
        return Promise.reject(new NineError("ECONNRESET", "The connection broke"));
      });
      const failure = await locked(s3, "write", act).catch((thrown) => thrown);
      if (failure) assert.equal(failure.code, "ECONNRESET");
      yield { bucket, isDone: !failure };
    }
  }
}

Deno.test("a commit that fails at any request leaves the old or the new head with its objects", async () => {
  const outcomes = new Set<string>();
  for await (const { bucket, isDone } of withEachFailure((store) => commit(store, 2))) {
    outcomes.add(`${isDone ? "done" : "failed"} at ${await restorable(bucket)}`);
    await locked(bucket.client("alpha"), "write", (store) => commit(store, 3));
    assert.equal(await restorable(bucket), 3);
  }
  assert.deepEqual(outcomes, new Set(["failed at 1", "failed at 2", "done at 2"]));
});

Deno.test("a drop that fails at any request leaves no head without its objects", async () => {
  const outcomes = new Set<number | string>();
  for await (const { bucket } of withEachFailure((store) => store.drop())) {
    outcomes.add(bucket.objects.size === 0 ? "empty" : await restorable(bucket) ?? "no head");
  }
  assert.deepEqual(outcomes, new Set([1, "no head", "empty"]));
});

Deno.test("a writer whose lease has expired cannot overwrite the next writer's head", async () => {
  const bucket = await bucketWithHead();
  const commitAsBeta = () => locked(bucket.client("beta"), "write", (store) => commit(store, 2));
  await locked(bucket.client("alpha"), "write", async (store) => {
    await assert.rejects(commitAsBeta(), { code: "EBUSY" });
    bucket.nowMs += DAY_MS;
    await commitAsBeta();
    await assert.rejects(commit(store, 3), { code: "EAGAIN" });
  });
  assert.equal(await restorable(bucket), 2);
});

Deno.test("the spare replaces a damaged state, and a bucket with both damaged does not pass for empty", async () => {
  const bucket = await bucketWithHead();
  const damage = (name: string) => bucket.objects.get(`${FOLDER}/${name}`)!.bytes.fill(9, -1);
  damage("state");
  assert.equal(await restorable(bucket), 1);
  damage("spare");
  const [head] = await locked(bucket.client("beta"), "create", (store) => store.list(HEADS));
  assert.equal(head, `${UNREADABLE_HEAD}.head`);
});

Deno.test("a state of a later format is not overwritten", async () => {
  const bucket = await bucketWithHead();
  bucket.objects.get(`${FOLDER}/state`)!.bytes = new TextEncoder().encode('{"format":2}\n');
  const before = structuredClone(bucket.objects);
  await assert.rejects(locked(bucket.client("alpha"), "create", (store) => commit(store, 2)), /upgrade lux9/);
  assert.deepEqual(bucket.objects, before);
});

Deno.test("the trash of an older state does not delete the objects of a vault that was uploaded over it", async () => {
  const bucket = await bucketWithHead();
  const s3 = bucket.client("alpha");
  await locked(s3, "write", async (store) => {
    await store.put(objectOf(2), Uint8Array.of(2));
    await store.sweep([objectOf(2)]);
  });
  bucket.objects.set(`${FOLDER}/${headOf(2)}.head`, { bytes: Uint8Array.of(2), etag: "uploaded" });
  bucket.nowMs += 2 * DAY_MS;
  await locked(s3, "create", (store) => store.sweep([]));
  assert.equal(await restorable(bucket), 2);
});
