import assert from "node:assert/strict";
import { S } from "../../9p/mod.ts";
import type { IndexReader } from "../store/mod.ts";
import { DATABASE, VolumeStore } from "./mod.ts";

const ROOT_INO = 1;
const NAMES = 200;

function mkdir(store: VolumeStore, name: string): void {
  store.append({
    kind: "create",
    by: "me",
    time: { sec: 1_700_000_000, nsec: 5 },
    ino: store.nextIno(),
    parent: ROOT_INO,
    eid: store.nextEid(),
    name,
    mode: S.IFDIR | 0o755,
    uid: "me",
    gid: "us",
    flags: 0,
    rdev: 0,
    target: "",
  });
}

const names = (index: IndexReader) => index.list(ROOT_INO, 0, 1000).length;

/** A closed volume with more names than fit one database page. */
async function withVolume(act: (folder: string) => Promise<void> | void): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-store-" });
  try {
    const store = await VolumeStore.open(folder);
    for (let i = 0; i < NAMES; i++) mkdir(store, `directory ${i}`);
    await store.close();
    await act(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("truncating the database of an open volume causes an error, not a crash", async () => {
  await withVolume(async (folder) => {
    const told: string[] = [];
    const store = await VolumeStore.open(folder, { onTrouble: (reason) => void told.push(reason) });
    Deno.truncateSync(`${folder}/${DATABASE}`, 8192);
    assert.throws(() => names(store.index), /malformed/);
    mkdir(store, "one more");
    const refusal = /index\.sqlite is damaged in pages 3, .* restore the volume from a backup/;
    await assert.rejects(store.caughtUp(), refusal);
    await store.close();
    assert.match(told[0], refusal);
  });
});

Deno.test("a failure while renewing the index is reported, and the next change is visible", async () => {
  await withVolume(async (folder) => {
    const told: string[] = [];
    const store = await VolumeStore.open(folder, { onTrouble: (reason) => void told.push(reason) });
    let hasFailed = false;
    store.events.renewed.subscribe(() => {
      if (hasFailed) return;
      hasFailed = true;
      throw new Error("disk I/O error");
    });
    for (const name of ["one", "two"]) {
      mkdir(store, name);
      await store.caughtUp();
    }
    assert.equal(names(store.index), NAMES + 2);
    await store.close();
    assert.deepEqual(told, ["Read index.sqlite: disk I/O error"]);
  });
});
