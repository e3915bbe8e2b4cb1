import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, renameSync, rmSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { call, mkdir, put } from "../../../servers/volume/testing/fixture.ts";
import { type Copy, World } from "../exchange/testing/vaults.ts";
import { restore } from "../exchange/mod.ts";
import { newPaperKey, paperRecipient } from "../format/mod.ts";
import { metadataOf, type Point } from "../head/mod.ts";
import { filesOf, reading, textsOf } from "./testing/points.ts";
import { volumeFacts } from "../job/mod.ts";
import { unpackEntry } from "../archive/entry.ts";
import { descriptorOf } from "./file_contents.ts";
import type { RestorePoints } from "./restore_points.ts";
import { notePurge } from "../../../state/store/noted_purges.ts";
import { DATABASE } from "../../../state/volume/mod.ts";
import { slow } from "../../../tests/support/form.ts";

const NOW = { checkpoints: "now" } as const;
const sizeOf = (world: World) => world.files().reduce((sum, path) => sum + Deno.statSync(path).size, 0);

async function store(copy: Copy, name: string, ...texts: string[]): Promise<void> {
  for (const text of texts) {
    await copy.write(name, text);
    await copy.update();
  }
}

async function forgetHistory({ store }: Copy): Promise<void> {
  store.retain({ everything: 0, hourly: 0, daily: 0 });
  await store.collect();
}

Deno.test("points outlast the node's history and a new key, until the paper key shortens the retention", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("film", randomBytes(2_000_000));
  await store(alpha, "thesis", "good");
  await alpha.store.snapshot("handed-in", "me");
  await alpha.write("film", "cut");
  await store(alpha, "thesis", "scrambled");
  await forgetHistory(alpha);
  const oldPaper = await paperRecipient(world.paperKey);
  world.paperKey = await newPaperKey();
  await alpha.update({ ...NOW, replacesPaper: true });
  assert.deepEqual(await textsOf(world, "/thesis"), ["good", "handed-in: good", "scrambled"]);

  await alpha.store.unsnapshot("handed-in", "me");
  await forgetHistory(alpha);
  await alpha.update(NOW);
  assert.deepEqual(await textsOf(world, "/thesis"), ["good", "scrambled"]);
  assert.equal((await world.restore()).retention!.daily, 180);
  await assert.rejects(
    alpha.update({ ...NOW, prunes: { paper: oldPaper, shortens: true } }),
    /does not open/,
  );
  assert.ok(sizeOf(world) > 2_000_000);
  await alpha.update({ ...NOW, prunes: { paper: await paperRecipient(world.paperKey), shortens: true } });
  assert.deepEqual(await textsOf(world, "/thesis"), ["scrambled"]);
  assert.ok(sizeOf(world) < 200_000, `${sizeOf(world)} bytes`);
});

Deno.test("a purge that arrives late follows a rename, and leaves the version that was current", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const { server, root } = alpha;
  await store(alpha, "secret", "password");
  await server.rename(await server.walk(root, "secret", call), root, "moved", false, call);
  await store(alpha, "thesis", "draft", "good");
  await server.remove(await server.walk(root, "moved", call), call);
  await alpha.store.purge(["moved"]);
  await alpha.store.purge(["thesis"]);
  await store(alpha, "thesis", "scrambled");
  assert.deepEqual(await textsOf(world, "/thesis"), [undefined, undefined, "good", "scrambled"]);
  for (const path of ["/secret", "/moved"]) {
    assert.deepEqual((await textsOf(world, path)).filter(Boolean), []);
  }
});

Deno.test("an earlier format stays while a holder may be older, and its log then becomes points", async () => {
  await using world = new World();
  world.isOnTrial = true;
  const alpha = await world.copy();
  const texts = ["first", "good", "scrambled"];
  await store(alpha, "thesis", ...texts);
  await alpha.update({ audit: 0, upgrades: true });
  world.isOnTrial = false;
  const readiness = { isOnTrial: false, others: [{ key: "ab".repeat(32), name: "pi", isHolder: true }] };
  await alpha.update({ audit: 0, readiness });
  assert.equal(alpha.memory.head!.format, 1);
  assert.ok(metadataOf(alpha.memory.head!).every(({ spare }) => spare === undefined));
  assert.deepEqual((await textsOf(world, "/thesis")).filter(Boolean), texts);

  await forgetHistory(alpha);
  await alpha.update({ readiness, upgrades: true });
  assert.equal(alpha.memory.head!.format, 4);
  assert.ok(metadataOf(alpha.memory.head!).every(({ spare }) => spare !== undefined));
  assert.deepEqual([...new Set(await textsOf(world, "/thesis"))].filter(Boolean), texts);
});

Deno.test("neither a lost metadata object nor a damaged local table costs a point", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const folder = mkdir(alpha.server, alpha.root, "many");
  for (let i = 0; i < 300; i++) put(alpha.server, folder, `file-${i}`, `${i}`);
  await store(alpha, "thesis", "good", "scrambled");
  await forgetHistory(alpha);
  {
    using table = new DatabaseSync(`${alpha.store.folder}-work/archive.sqlite`);
    assert.equal(table.prepare("DELETE FROM change WHERE name = 'thesis'").run().changes, 1);
  }
  await assert.rejects(alpha.update(NOW), /damaged in this data directory/);
  await alpha.update(NOW);
  await store(alpha, "thesis", "later");

  const lose = () =>
    metadataOf(alpha.memory.head!).forEach(({ name }) => rmSync(`${world.folder}/${name[0]}/${name}`));
  lose();
  assert.deepEqual(await textsOf(world, "/thesis"), ["good", "scrambled", "later"]);
  const into = world.path();
  const { problems, warnings } = await world.locked(
    "read",
    (vault) => restore({ opener: world, into }, vault),
  );
  assert.deepEqual(problems, []);
  assert.match(warnings.join(), /missing. A spare was used/);
  assert.deepEqual((await world.copy(into)).dump(), alpha.dump());
  await alpha.update({ audit: 0 });
  assert.match(alpha.notices.at(-1)!, /repaired now/);
  lose();
  assert.equal((await reading(world, (points, [first]) => filesOf(points, first))).size, 301);
});

Deno.test("a pack that only earlier points need can be put back after it was missed", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const good = randomBytes(500_000).toString("hex");
  await store(alpha, "thesis", good, "scrambled");
  await forgetHistory(alpha);
  const pack = world.files().find((path) => Deno.statSync(path).size > 400_000)!;
  renameSync(pack, `${world.root}/aside`);
  await alpha.update({ audit: 0 });
  assert.match(alpha.notices.at(-1)!, /earlier restore points have lost contents/);
  renameSync(`${world.root}/aside`, pack);
  await alpha.update({ audit: 0 });
  assert.ok((await textsOf(world, "/thesis"))[0] === good);
});

slow.test("an interrupted restore or check goes on where it was, in the checkpoint and in the log", async () => {
  await using world = new World();
  const alpha = await world.copy();
  // The contents of a log become durable in steps of 64 MiB.
  for (const bytes of [36_000_000, 92_000_000]) {
    await alpha.write(`${bytes}`, randomBytes(bytes));
    await alpha.update();
  }
  for (const kind of [{}, { readsAll: true, isOnDemand: true }]) {
    const job = { opener: world, into: world.path(), ...kind };
    const reads: string[] = [];
    const attempt = (packsMax: number) =>
      world.locked("read", (vault) => {
        const get = vault.get.bind(vault);
        vault.get = async (name) => {
          const bytes = await get(name);
          if (bytes!.length < 1e6) return bytes;
          if (new Set([...reads, name]).size > packsMax) throw new Error("unplugged");
          reads.push(name);
          return bytes;
        };
        return restore(job, vault);
      });
    await assert.rejects(attempt(7), /unplugged/);
    await assert.rejects(attempt(26), /unplugged/);
    assert.ok(reads.length < 33, `${reads.length} reads of 26 packs`);
    const { problems, bytes } = await attempt(Infinity);
    assert.deepEqual(problems, []);
    // Reading ahead repeats a varying number of packs. Starting the log again would take at least 26 + 22 reads.
    assert.ok(bytes >= 128_000_000 && reads.length < 47, `${reads.length} reads`);
  }
});

Deno.test("the paper key does not let a revoked node's changes into the mesh", async () => {
  await using world = new World();
  const laptop = await world.copy();
  await store(laptop, "thesis", "good");
  const desk = await world.copy((await world.restore()).folder);
  await store(laptop, "thesis", "by the thief");
  world.members = { readers: [desk.key], writers: [desk.key] };
  const members = new Map([laptop, desk].map(({ store, key }) => [volumeFacts(store, "data").key, key]));
  desk.store.allow({ isReader: false, members, changers: new Set([desk.key]) });
  await desk.update({ paperKey: world.paperKey, audit: 0 });
  await desk.update({ audit: Infinity });
  assert.equal(await desk.text("thesis"), "good");
  assert.deepEqual(await textsOf(world, "/thesis"), ["untrusted: good", "untrusted: by the thief", "good"]);
  assert.deepEqual((await world.restore()).problems, []);
});

Deno.test("an earlier head that a copy has kept does not pass for the damaged newest one", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await store(alpha, "thesis", "first");
  cpSync(world.folder, `${world.root}/old`, { recursive: true });
  await store(alpha, "thesis", "second");
  for (const path of world.files()) if (/head$|spare$/.test(path)) Deno.truncateSync(path, 100);
  cpSync(`${world.root}/old`, world.folder, { recursive: true });
  assert.match((await world.restore()).problems.join(), /an earlier state/);
  assert.match(
    await reading(world, ({ problems }) => Promise.resolve([...problems].join())),
    /an earlier state/,
  );
});

Deno.test("a purge reaches a vault of an earlier format at the next update", async () => {
  await using world = new World();
  world.isOnTrial = true;
  const alpha = await world.copy();
  await store(alpha, "secret.bin", "password", "harmless");
  await alpha.store.purge(["secret.bin"]);
  await alpha.update();
  assert.deepEqual((await textsOf(world, "/secret.bin")).filter(Boolean), ["harmless"]);
});

Deno.test("no single small object has the only list of a large file's chunks", async () => {
  await using world = new World();
  const alpha = await world.copy();
  for (const checkpoints of [undefined, undefined, "now"] as const) {
    for (let i = 0; i < 4; i++) await alpha.write(`photo-${i}`, randomBytes(700_000));
    await alpha.update({ checkpoints });
    const listsOf = (points: RestorePoints, point: Point) =>
      points.entries(point, [""]).then((entries) =>
        [...entries.values()].flatMap((entry) => descriptorOf(unpackEntry(entry)).id ?? [])
      );
    for (const path of world.files().filter((path) => Deno.statSync(path).size < 500_000)) {
      renameSync(path, `${world.root}/aside`);
      await reading(world, async (points, all) => {
        for (const point of all) {
          for (const id of await listsOf(points, point)) assert.ok(await points.chunk(id));
        }
      });
      renameSync(`${world.root}/aside`, path);
    }
  }
});

Deno.test("a vault that has missed more purges than a replica remembers says so, once", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await store(alpha, "secret", "password", "nothing");
  await alpha.store.purge(["secret"]);
  {
    using db = new DatabaseSync(`${alpha.store.folder}/${DATABASE}`, { timeout: 10_000 });
    db.exec("BEGIN IMMEDIATE");
    for (let i = 0; i < 4096; i++) notePurge(db, [`other-${i}`], false, []);
    db.exec("COMMIT");
  }
  await store(alpha, "thesis", "draft", "good");
  assert.equal(alpha.notices.length, 1);
  assert.match(alpha.notices[0], /missed 4097 purges.*last 4096/);
});
