/** A synced folder on a bounded volume. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { O } from "../../9p/mod.ts";
import { isEvicted } from "../../faces/client/files/mod.ts";
import { IS_SHORT } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { bytesIn, countFetches, MB } from "./cache_gauges.ts";
import { startNode } from "./vault_node.ts";
import { FolderStore } from "../../services/vaults/store/mod.ts";

Deno.test("a synced folder on a bounded volume", async (t) => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(Deno.makeTempDirSync(), (path) => rmSync(path, { recursive: true }));
  const node = stack.use(await startNode());
  const { on, client, usb, key, home } = node;
  using fetches = countFetches();
  const folder = `${top}/photos`;
  const film = randomBytes(45 * MB);
  const row = async () => (await node.json("/folders.json"))[0];
  const order = (line: string) => node.write("/folders.ctl", line);
  const synced = async () => {
    await until("the folder is in sync", async () => (await row()).state === "synced", 60_000);
    await order(`scan ${(await row()).folder}`);
  };
  async function checkPeak(act: () => Promise<unknown>): Promise<void> {
    let peak = 0;
    const stored = () => bytesIn(`${home}/volumes/data/packs`, `${home}/volumes/data/log`);
    using _watch = setInterval(() => peak = Math.max(peak, stored()), 20);
    await act();
    await synced();
    // Writes that are under way exceed the limit by some megabytes, and by more on a busy machine. All files have 66 MB.
    assert.ok(peak < 26 * MB, `${peak} bytes in the packs and the log`);
  }
  function edit(offset: number): void {
    using file = Deno.openSync(`${folder}/renamed`, { write: true });
    file.seekSync(offset, Deno.SeekMode.Start);
    file.writeSync(film.fill(7, offset, offset + 100).subarray(offset, offset + 100));
  }
  mkdirSync(folder);
  await on("vault", "add", "data", usb, ...key);
  await on("volume", "cache", "data", "16MB");

  await t.step("sends small and large files within the bound", async () => {
    for (let i = 0; i < 30; i++) writeFileSync(`${folder}/small${i}`, randomBytes(0.7 * MB));
    await checkPeak(() => order(`add ${folder} /data/photos`));
    writeFileSync(`${folder}/film`, film);
    await checkPeak(() => on("vault", "sync"));
    assert.ok(await isEvicted(client, "/data/photos/small1"));
    fetches.take();
  });

  if (IS_SHORT) return;

  await t.step(
    "fetches nothing for a touch, a rename, a replacement, a restart or a lost index",
    async () => {
      for (const name of ["small1", "film"]) utimesSync(`${folder}/${name}`, 1e9, 1e9);
      await synced();
      renameSync(`${folder}/film`, `${folder}/renamed`);
      renameSync(`${folder}/small2`, `${folder}/moved`);
      writeFileSync(`${folder}/small3`, randomBytes(1000));
      await client.rename("/data/photos/small4", "/data/photos/moved-there");
      await synced();
      for (const losesIndex of [false, true]) {
        await order(`pause ${folder}`);
        if (losesIndex) rmSync(`${home}/folders`, { recursive: true });
        await order(`resume ${folder}`);
        await synced();
      }
      assert.equal((await row()).files, 31);
      assert.equal(fetches.take(), 0);
    },
  );

  await t.step("fetches only the surroundings of an edit, on either side", async () => {
    edit(10 * MB);
    await synced();
    {
      await using file = await client.open("/data/photos/renamed", O.WRONLY);
      await file.write(20 * MB, film.fill(9, 20 * MB, 20 * MB + 100).subarray(20 * MB, 20 * MB + 100));
    }
    await synced();
    assert.ok(film.equals(readFileSync(`${folder}/renamed`)));
    const bytes = fetches.take();
    assert.ok(bytes > 0 && bytes < 10 * MB, `${bytes}`);
  });

  await t.step("lets small edits pass while a slow vault keeps the cache full", async () => {
    const { put } = FolderStore.prototype;
    const uploads = Promise.withResolvers<void>();
    using slow = new DisposableStack();
    slow.defer(() => {
      FolderStore.prototype.put = put;
      uploads.resolve();
    });
    FolderStore.prototype.put = function (...args) {
      return uploads.promise.then(() => put.apply(this, args));
    };
    for (const [i, size] of [10, 10, 3, 0.5].entries()) {
      writeFileSync(`${folder}/raw${i}`, randomBytes(size * MB));
    }
    await until("it waits", async () => /waits for room/.test((await row()).reason), 30_000);
    for (const text of ["first", "second"]) {
      writeFileSync(`${folder}/small3`, text);
      await until("a small edit passes", async () => await node.read("/data/photos/small3") === text, 30_000);
    }
    slow.dispose();
    await on("vault", "sync");
    assert.equal((await client.stat("/data/photos/raw3")).size, 0.5 * MB);
  });

  await t.step("says why it waits, pauses, and loses nothing while the vault is away", async () => {
    await on("vault", "sync");
    renameSync(usb, `${usb}-away`);
    using away = new DisposableStack();
    away.defer(() => renameSync(`${usb}-away`, usb));
    // The vault's reader may have the film's first packs in memory, and the edit would then succeed. A failure empties it.
    await order(`pause ${folder}`);
    renameSync(folder, `${folder}-away`);
    await assert.rejects(node.read("/data/photos/small1"));
    renameSync(`${folder}-away`, folder);
    await order(`resume ${folder}`);
    edit(3 * MB);
    await until("the edit fails", async () => /renamed: .*mount its disk/.test((await row()).reason), 30_000);
    writeFileSync(`${folder}/late`, randomBytes(20 * MB));
    const waits = () =>
      until(
        "it waits",
        async () => /waits for room.*mount its disk/.test(JSON.stringify((await row()).problems)),
        30_000,
      );
    await waits();
    writeFileSync(`${folder}/photo`, randomBytes(2 * MB));
    writeFileSync(`${folder}/small3`, "edited");
    await until("a small edit passes", async () => await node.read("/data/photos/small3") === "edited");
    await node.write("/data/photos/small3", "answered");
    await until("its answer comes", () => readFileSync(`${folder}/small3`, "utf8") === "answered");
    await order(`wait ${folder}`);
    assert.match(
      await on("status", "--short"),
      /! volume data: writers wait.*mount its disk.*\n +lux9 volume cache data SIZE/,
    );
    assert.match(await on("why", "/data/photos/late"), /writers wait for room/);
    assert.match(await node.read("/status"), /see lux9 volume cache data/);
    await order(`pause ${folder}`);
    assert.equal((await row()).state, "paused");
    await order(`resume ${folder}`);
    await waits();
    away.dispose();
    assert.match(await on("vault", "sync"), /is up to date/);
    await synced();
    await on("status", "--wait");
  });

  await t.step("replaces contents that cannot be fetched, once that is confirmed", async () => {
    await on("vault", "sync");
    assert.ok(await isEvicted(client, "/data/photos/small1"));
    await order(`pause ${folder}`);
    await client.rename("/data/photos/small1", "/data/photos/lost");
    writeFileSync(`${folder}/lost`, "found");
    renameSync(usb, `${usb}-away`);
    using away = new DisposableStack();
    away.defer(() => renameSync(`${usb}-away`, usb));
    await order(`resume ${folder}`);
    await until("it asks", async () => /^lost: .*lux9 folder confirm/.test((await row()).reason));
    await order(`confirm ${folder}`);
    assert.equal(await node.read("/data/photos/lost"), "found");
    await synced();
  });

  await t.step("receives all of it within the bound", async () => {
    await order(`rm ${folder}`);
    await checkPeak(() => order(`add ${top}/copy /data/photos`));
    assert.ok(film.equals(readFileSync(`${top}/copy/renamed`)));
    for (const { name } of Deno.readDirSync(folder)) {
      assert.ok(readFileSync(`${folder}/${name}`).equals(readFileSync(`${top}/copy/${name}`)), name);
    }
  });
});
