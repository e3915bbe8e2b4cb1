import assert from "node:assert/strict";
import { assertBytes } from "../../tests/support/assert_bytes.ts";
import { VolumeStore } from "../volume/mod.ts";
import { carry } from "../testing/carry_exchange.ts";
import { flipStored } from "../testing/damaged_pack.ts";
import { copyFolder } from "../testing/folder_exchange.ts";
import { verify } from "../worker/mod.ts";
import { noise } from "../../tests/support/noise.ts";
import { createFile } from "../testing/create_file.ts";

const ROOT_INO = 1;
const now = () => ({ sec: Math.floor(Date.now() / 1000), nsec: 0 });

function put(store: VolumeStore, name: string, bytes: Uint8Array): number {
  const there = store.index.edge(ROOT_INO, name);
  const ino = there?.ino ?? createFile(store, name, now());
  store.append({ kind: "write", by: "me", time: now(), ino, offset: 0, bytes });
  store.append({ kind: "settle", by: "me", time: now(), ino });
  return ino;
}

function get(store: VolumeStore, name: string): Uint8Array | undefined {
  const edge = store.index.edge(ROOT_INO, name);
  const row = edge && store.index.node(edge.ino);
  if (row === undefined) return undefined;
  const bytes = new Uint8Array(row.size);
  if (row.content) store.openContent(row.content).read(0, bytes);
  return bytes;
}

const names = (store: VolumeStore) => store.index.list(ROOT_INO, 0, 1000).map(({ name }) => name).sort();

/** Two replicas, the second a copy of the first. */
async function withCopies(
  act: (a: VolumeStore, b: VolumeStore, folders: string[]) => Promise<void>,
  gatherMs = 1,
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-exchange-" });
  const folders = [`${folder}/a`, `${folder}/b`];
  try {
    Deno.mkdirSync(folders[0]);
    const first = await VolumeStore.open(folders[0]);
    put(first, "shared", noise(1000, 1));
    await first.caughtUp();
    await first.close();
    copyFolder(folders[0], folders[1]);
    const a = await VolumeStore.open(folders[0], { gatherMs });
    const b = await VolumeStore.open(folders[1], { gatherMs });
    try {
      await act(a, b, folders);
    } finally {
      await a.close();
      await b.close();
    }
    for (const each of folders) assert.deepEqual(verify(each).problems, []);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("an exchange includes every acknowledged write, however far the index lags", async () => {
  await withCopies(async (a, b) => {
    // As git does: the lock file's name is gone by the end.
    const ino = put(a, "index.lock", noise(1000, 2));
    const words = { parent: ROOT_INO, name: "index.lock", toParent: ROOT_INO, toName: "index", held: false };
    a.append({ kind: "rename", by: "me", time: now(), ino, eid: a.nextEid(), ...words });
    await carry(await a.exchange(), await b.exchange());
    assert.deepEqual(names(b), ["index", "shared"]);
  }, 60_000);
});

Deno.test("two replicas converge with all contents, and a second exchange transfers nothing", async () => {
  await withCopies(async (a, b) => {
    const large = noise(3_000_000, 5);
    put(a, "large", large);
    put(a, "of a", noise(20, 2));
    put(b, "of b", noise(70_000, 3));
    put(a, "shared", noise(900, 7));
    put(b, "shared", noise(800, 8));
    await a.caughtUp();
    await b.caughtUp();
    const first = await carry(await a.exchange(), await b.exchange());
    assert.ok("ended" in first.a && first.a.ended?.kind === "done", JSON.stringify(first));
    assert.ok("ended" in first.b && first.b.ended?.kind === "done", JSON.stringify(first));
    assert.deepEqual(names(a), names(b));
    assert.equal(names(a).length, 5, "with the conflict file");
    for (const name of names(a)) assert.deepEqual(get(a, name), get(b, name), name);
    assertBytes(get(b, "large")!, large);
    const again = await carry(await a.exchange(), await b.exchange());
    assert.ok("ended" in again.a && again.a.ended?.kind === "done");
    assert.ok(
      "summary" in again.a && again.a.summary.sent.records === 0 && again.a.summary.sent.messages <= 3,
    );
  });
});

Deno.test("an interrupted exchange resumes", async () => {
  await withCopies(async (a, b) => {
    for (let i = 0; i < 30; i++) {
      put(a, `a ${i}`, noise(100_000, i));
      put(b, `b ${i}`, noise(30, i));
      await a.caughtUp();
      await b.caughtUp();
    }
    let cuts = 0;
    for (let after = 3;; after += 5) {
      const { a: event } = await carry(await a.exchange(), await b.exchange(), { cutAfter: after });
      if (event !== undefined && "ended" in event && event.ended?.kind === "done") break;
      cuts++;
      assert.ok(cuts < 100, "it never ends");
    }
    assert.ok(cuts > 0);
    assert.deepEqual(names(a), names(b));
    assert.equal(names(a).length, 61);
    for (const name of names(a)) assert.deepEqual(get(a, name), get(b, name), name);
  });
});

Deno.test("a dry run reports the amounts and transfers nothing", async () => {
  await withCopies(async (a, b) => {
    put(a, "new", noise(10, 1));
    await a.caughtUp();
    const { a: event } = await carry(await a.exchange(), await b.exchange(), { request: { isDry: true } });
    // The record to receive is the one that admits the copied folder's new key.
    assert.ok("dry" in event && event.dry.toSend === 1 && event.dry.toReceive === 1, JSON.stringify(event));
    assert.equal(get(b, "new"), undefined);
  });
});

Deno.test("a damaged chunk is healed from the other copy", async () => {
  await withCopies(async (a, b, folders) => {
    const bytes = noise(50_000, 9);
    put(a, "file", bytes);
    await a.caughtUp();
    await carry(await a.exchange(), await b.exchange());
    assertBytes(get(b, "file")!, bytes);
    flipStored(folders[1], bytes);
    assert.match(verify(folders[1]).problems.join(), /is damaged/);
    const { b: event } = await carry(await a.exchange(), await b.exchange(), { request: { heals: true } });
    assert.ok("summary" in event && event.summary.received.chunks === 1, JSON.stringify(event));
    assert.equal(event.summary.absent, 0);
    assert.deepEqual(verify(folders[1]).problems, []);
    assertBytes(get(b, "file")!, bytes);
  });
});

Deno.test("damage that no replica can heal is reported", async () => {
  await withCopies(async (a, b, folders) => {
    const bytes = noise(50_000, 9);
    put(a, "file", bytes);
    await a.caughtUp();
    await carry(await a.exchange(), await b.exchange());
    for (const folder of folders) flipStored(folder, bytes);
    const { b: event } = await carry(await a.exchange(), await b.exchange(), { request: { heals: true } });
    assert.ok("summary" in event && event.summary.absent === 1, JSON.stringify(event));
    for (const folder of folders) flipStored(folder, bytes);
  });
});
