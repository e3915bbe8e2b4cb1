/** Thin folders on one node. A change through the tree stands for one from a peer. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { O } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { KEPT_DIRECTORY } from "../../state/store/thin_rows.ts";
import { settle, SyncedFolder } from "../folders/synced_folder.ts";
import { IS_SHORT } from "../support/form.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { startNode } from "../vaults/vault_node.ts";
import { Files } from "../../faces/client/files/mod.ts";
import { restoreAsOwner } from "../../faces/client/restore/mod.ts";

const PHOTO_BYTES = 3_000_000;

function isStoredIn(folder: string, bytes: Buffer): boolean {
  const sample = bytes.subarray(2_000_000, 2_000_032);
  return fs.readdirSync(folder, { recursive: true, withFileTypes: true }).some((entry) => {
    // Closing a database's file in this process would release the node's lock on it.
    if (!entry.isFile() || entry.name.includes(".sqlite")) return false;
    const path = `${entry.parentPath}/${entry.name}`;
    return fs.existsSync(path) && fs.readFileSync(path).includes(sample);
  });
}

Deno.test("thin folders", async (t) => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(
    Deno.realPathSync(Deno.makeTempDirSync()),
    (path) => fs.rmSync(path, { recursive: true }),
  );
  const node = stack.use(await startNode());
  const { client, on } = node;
  const volume = `${node.home}/volumes/data`;
  const has = async (path: string, bytes: Uint8Array) =>
    assertBytes(await client.readFile(path), bytes, path);
  const lacks = (path: string) => assert.rejects(client.readFile(path), /Input\/output error/);
  const latest = async (path: string) => `/snap/data/${(await versionsOf(client, path)).versions[0].at}`;
  async function make(f: SyncedFolder, kind: "thin" | "ordinary"): Promise<void> {
    await order(client, ["add", f.folder, f.path, "both", kind], "/folders.ctl");
    await settle(f);
  }
  let count = 0;
  async function withPhoto(kind: "thin" | "ordinary" = "thin", photo: Buffer = randomBytes(PHOTO_BYTES)) {
    const f = new SyncedFolder(node, `${top}/${++count}`, `/data/${count}`);
    f.write("a", photo);
    f.write("note", "text");
    await make(f, kind);
    return { f, photo, path: `${f.path}/a` };
  }

  await t.step("a large file is read from the folder, also after a rename or from a duplicate", async () => {
    const { f, photo, path } = await withPhoto();
    await has(path, photo);
    fs.renameSync(f.at("a"), f.at("b"));
    f.write("c", photo);
    await f.order("wait");
    await has(`${f.path}/b`, photo);
    f.write("b", randomBytes(PHOTO_BYTES));
    await f.order("wait");
    await has(`${f.path}/c`, photo);
    assert.ok(!isStoredIn(volume, photo));
  });

  await t.step(
    "an edit that keeps the size, the time and the CRC is not served as the old version",
    async () => {
      const seal = (bytes: Buffer) => (bytes.writeUInt32LE(crc32(bytes.subarray(0, 96)), 96), bytes);
      const { f, photo, path } = await withPhoto("thin", seal(randomBytes(PHOTO_BYTES)));
      const sec = fs.statSync(f.at("a")).mtimeMs / 1000;
      await f.whilePaused(async () => {
        f.write("a", seal(photo.fill(0, 0, 96)));
        fs.utimesSync(f.at("a"), sec, sec);
        await lacks(path);
      });
      await has(path, photo);
    },
  );

  await t.step("small files, databases and .git keep their history", async () => {
    const { f } = await withPhoto();
    const db = new DatabaseSync(f.at("db"));
    db.exec(`CREATE TABLE t(x); INSERT INTO t VALUES(randomblob(${PHOTO_BYTES}))`);
    db.close();
    f.write("small", randomBytes(1 << 20));
    f.write(".git/large", randomBytes(PHOTO_BYTES));
    await f.order("wait");
    for (const name of ["db", "small", ".git/large", "a"]) {
      const bytes = fs.readFileSync(f.at(name));
      const version = await latest(`${f.path}/${name}`);
      fs.rmSync(f.at(name));
      await f.order("wait");
      await (name === "a" ? lacks(version) : has(version, bytes));
    }
  });

  await t.step("copies elsewhere in the volume outlive the folder's file", async () => {
    const earlier = randomBytes(PHOTO_BYTES);
    await client.writeFile("/data/earlier", earlier);
    const first = await withPhoto("thin", earlier);
    const second = await withPhoto();
    const third = await withPhoto();
    await client.writeFile("/data/later", second.photo);
    await client.rename(third.path, "/data/moved");
    await third.f.order("wait");
    for (const { f } of [first, second, third]) {
      await f.order("scan");
      f.write("a", "overwritten");
      await f.order("wait");
    }
    await has("/data/earlier", earlier);
    await has("/data/later", second.photo);
    await has("/data/moved", third.photo);
  });

  await t.step("a write through the tree does not depend on the folder's file", async () => {
    const { f, photo, path } = await withPhoto();
    await f.whilePaused(async () => {
      {
        await using file = await client.open(path, O.WRONLY);
        await file.write(0, new Uint8Array(10));
      }
      fs.rmSync(f.at("a"));
      await has(path, photo.fill(0, 0, 10));
    });
    assertBytes(fs.readFileSync(f.at("a")), photo);
  });

  if (IS_SHORT) return;

  await t.step("what Lux9 replaces or deletes stays in history until it is purged", async () => {
    const { f, photo, path } = await withPhoto();
    const next = randomBytes(PHOTO_BYTES);
    const first = await latest(path);
    await client.writeFile(path, next);
    await f.order("wait");
    const second = await latest(path);
    await client.remove(path);
    await f.has({ note: "text" });
    await on("volume", "gc", "data");
    await has(first, photo);
    await has(second, next);
    assert.ok(isStoredIn(`${volume}/${KEPT_DIRECTORY}`, photo));
    await on("volume", "purge", "data", "--yes");
    assert.ok(!isStoredIn(volume, photo) && !isStoredIn(volume, next));
  });

  await t.step("a purge names the old versions that a lost data directory left in the folder", async () => {
    const { f, photo, path } = await withPhoto();
    const stray = `${KEPT_DIRECTORY}/${"0".repeat(32)}`;
    f.write(stray, photo);
    const { out } = await lux9("volume", "purge", path, "--yes", "--home", node.home);
    assert.ok(out.includes("1 old version that an earlier data directory left"), out);
    assert.ok(out.includes(`rm ${f.at(stray)}\n`), out);
    assertBytes(fs.readFileSync(f.at(stray)), photo);
    fs.rmSync(f.at(KEPT_DIRECTORY), { recursive: true });
  });

  await t.step("an old version leaves the disk once the folder has all that is needed of it", async () => {
    const { f, photo, path } = await withPhoto();
    const { ino } = fs.statSync(f.at("a"));
    await on("snapshot", "create", "data", "before");
    await client.remove(path);
    await f.has({ note: "text" });
    await on("snapshot", "restore", "data", "before", path.slice("/data".length));
    await settle(f);
    assert.equal(fs.statSync(f.at("a")).ino, ino);
    assertBytes(fs.readFileSync(f.at("a")), photo);
    assert.ok(!fs.existsSync(`${volume}/${KEPT_DIRECTORY}`));
    await on("snapshot", "rm", "data", "before");

    await client.remove(path);
    await f.has({ note: "text" });
    f.write("part", photo.subarray(0, 1_500_000));
    await settle(f);
    await on("volume", "retention", "data", "--size", "1kB");
    await on("volume", "gc", "data");
    await on("volume", "retention", "data", "--size", "1GB");
    assert.ok(!fs.existsSync(`${volume}/${KEPT_DIRECTORY}`));
    await has(`${f.path}/part`, photo.subarray(0, 1_500_000));
  });

  await t.step("a restore of a directory leaves out the files that nobody has, and says so", async () => {
    const { f } = await withPhoto();
    f.write("dir/large", randomBytes(PHOTO_BYTES));
    f.write("dir/small", "text");
    await settle(f);
    await on("snapshot", "create", "data", "whole");
    const path = `${f.path}/dir`;
    const inside = path.slice("/data".length);
    const asWebPage = async () => {
      const { skipped } = await restoreAsOwner(new Files(client), {
        path,
        source: `/snap/data/whole${inside}`,
      });
      assert.deepEqual(skipped.map(({ path }) => path), [`${path}/large`]);
    };
    for (
      const restore of [
        () => node.fails(/Not restored: .*dir\/large/, "restore", path),
        () => node.fails(/Not restored: .*dir\/large/, "snapshot", "restore", "data", "whole", inside),
        asWebPage,
      ]
    ) {
      fs.rmSync(f.at("dir"), { recursive: true });
      await settle(f);
      await restore();
      await settle(f);
      assert.deepEqual(fs.readdirSync(f.at("dir")), ["small"]);
    }
    await on("snapshot", "rm", "data", "whole");
  });

  await t.step("a folder that is away loses nothing", async () => {
    const { f, photo, path } = await withPhoto();
    fs.renameSync(f.folder, `${top}/aside`);
    await until(
      "the folder is missing",
      async () => (await f.order("scan").catch(() => f.status())).state === "missing",
    );
    await lacks(path);
    await on("volume", "gc", "data");
    fs.renameSync(`${top}/aside`, f.folder);
    await has(path, photo);
    await f.order("scan");
    await settle(f);
  });

  await t.step("an ordinary folder becomes thin, and ordinary again", async () => {
    const { f, photo, path } = await withPhoto("ordinary");
    assert.ok(isStoredIn(volume, photo));
    await make(f, "thin");
    await until("the copy is freed", () => !isStoredIn(`${volume}/packs`, photo));
    await make(f, "ordinary");
    const version = await latest(path);
    f.write("a", "overwritten");
    await f.order("wait");
    await has(version, photo);
  });

  await t.step("a clone gets the files, and later ones by lux9 sync", async () => {
    const { f, photo, path } = await withPhoto();
    await using other = await startNode();
    await other.on("volume", "clone", node.home, "data", "--as", "clone");
    const there = path.replace("/data", "/vol/clone");
    assertBytes(await other.client.readFile(there), photo);
    const ours = randomBytes(PHOTO_BYTES);
    const theirs = randomBytes(PHOTO_BYTES);
    f.write("a", ours);
    await f.order("wait");
    await other.client.writeFile(`${there}2`, theirs);
    await other.on("sync", node.home);
    await f.order("wait");
    assertBytes(await other.client.readFile(there), ours);
    assertBytes(fs.readFileSync(f.at("a2")), theirs);
    await on("volume", "verify", "data");
  });

  await t.step(
    "a file that was ignored and then deleted fails a backup only until it is removed",
    async () => {
      const { f, path } = await withPhoto();
      f.write(".lux9ignore", "a");
      await settle(f);
      fs.rmSync(f.at("a"));
      await node.fails(/ignored.*lux9 rm/, "vault", "add", "data", node.usb, ...node.key);
      await client.remove(path);
      await on("vault", "sync");
    },
  );

  await t.step("a check warns of a snapshot whose file was overwritten before its backup", async () => {
    fs.renameSync(node.usb, `${node.usb}-away`);
    const { f } = await withPhoto();
    await on("snapshot", "create", "data", "unsaved");
    f.write("a", "overwritten");
    await settle(f);
    fs.renameSync(`${node.usb}-away`, node.usb);
    await on("vault", "sync");
    const { code, err } = await lux9("vault", "check", node.usb, ...node.key, "--home", node.home);
    assert.match(err, /never got some earlier versions/);
    assert.equal(code, 0);
  });

  await t.step("a new machine fills a thin folder from the vault", async () => {
    const { f, photo } = await withPhoto();
    await on("vault", "sync");
    await using other = await startNode();
    await other.on("vault", "restore", node.usb, ...node.key, "--as", "again", "--cache", "100MB");
    await other.on("folder", "add", `${top}/new`, "/vol/again", "--thin");
    assertBytes(fs.readFileSync(`${f.path.replace("/data", `${top}/new`)}/a`), photo);
    assert.ok(!isStoredIn(`${other.home}/volumes/again`, photo));
  });
});
