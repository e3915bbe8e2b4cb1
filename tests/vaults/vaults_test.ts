/** The commands of folder vaults never call a backup good that is not. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, readdirSync, renameSync, rmSync } from "node:fs";
import { O } from "../../9p/mod.ts";
import { slow } from "../support/form.ts";
import { lux9 } from "../support/lux9_command.ts";
import { startNode } from "./vault_node.ts";

Deno.test("damaged contents fail a vault, and purged ones do not", async () => {
  await using node = await startNode();
  const { on, fails, usb, key } = node;
  await node.client.writeFile("/data/photo", randomBytes(300_000));
  // Moves the contents from the log into a pack.
  await on("snapshot", "create", "data", "stored");
  await on("snapshot", "rm", "data", "stored");
  using pack = Deno.openSync(`${node.home}/volumes/data/packs/000001`, { write: true });
  pack.seekSync(200_000, Deno.SeekMode.Start);
  pack.writeSync(randomBytes(16));
  await fails(/no folder .*mount its disk/, "vault", "add", "data", `${usb}/typo/vault`, ...key);
  await fails(/damaged on this node.*lux9 volume verify data/, "vault", "add", "data", usb, ...key);
  assert.match(await node.read("/status"), /damaged on this node/);

  await on("vault", "rm", "data", usb);
  await node.write("/data/secret", "never stored");
  for (const path of ["/data/photo", "/data/secret"]) {
    await node.client.remove(path);
    await on("volume", "purge", path, "--yes");
  }
  const { code, err } = await lux9("vault", "add", "data", usb, "--home", node.home);
  assert.equal(code, 0);
  assert.match(err, /^.*same disk as the files.*\n$/);
});

slow.test("a vault's volumes are told apart by more than their names", async (t) => {
  await using node = await startNode();
  const { on, fails, usb, key } = node;
  await node.write("/data/note", "mine");
  // Neither of these counts as a restored file.
  await node.client.mkdir("/data/folder", 0o755);
  await node.write("/data/gone", "removed");
  await node.client.remove("/data/gone");
  await on("vault", "add", "data", usb, ...key);
  const own = `${usb}/${readdirSync(usb)[0]}`;

  await t.step("a restored copy does not take the place of its original", async () => {
    await fails(/name the folder above it/, "vault", "restore", own, ...key);
    assert.match(await on("vault", "restore", usb, "--as", "again", ...key), /, 1 file, /);
    await fails(/again is a copy of data.*lux9 vault rm data/, "vault", "add", "again", usb, ...key);
    assert.match(await on("vault", "ls"), /^data /m);
    await on("vault", "rm", "data", usb);
    await on("vault", "add", "again", usb, ...key);
    assert.match(await on("vault", "check", ...key), /^again in .* can be restored/);
    await on("vault", "rm", "again", usb);
    await on("vault", "add", "data", usb);
  });

  await t.step("the data of another machine does not pass for this one's", async () => {
    await using other = await startNode();
    await other.write("/data/note", "theirs");
    await other.on("vault", "add", "data", usb, ...key);
    await other.on("vault", "rm", "data", usb);
    renameSync(own, `${usb}/lost`);
    await fails(/has no copy of this node's data/, "vault", "check", ...key);
    cpSync(`${usb}/${readdirSync(usb).find((name) => name !== "lost")}`, own, { recursive: true });
    await fails(/another volume in this one's place/, "vault", "check", ...key);
  });
});

slow.test("a disk with an older state gets the later snapshots too", async () => {
  await using node = await startNode();
  const { on, usb, key } = node;
  await node.write("/data/note", "first");
  await on("vault", "add", "data", usb, ...key);
  await on("vault", "rm", "data", usb);
  cpSync(usb, `${usb}-old`, { recursive: true });
  await on("snapshot", "create", "data", "monday");
  await on("vault", "add", "data", usb);
  await on("vault", "rm", "data", usb);
  rmSync(usb, { recursive: true });
  renameSync(`${usb}-old`, usb);
  await lux9("vault", "add", "data", usb, "--home", node.home);
  await on("vault", "restore", usb, "--as", "again", ...key);
  assert.match(await on("snapshot", "ls", "again"), /monday/);
});

slow.test("vault sync fails while a write stays in the log", async () => {
  await using node = await startNode();
  await node.client.writeFile("/data/photo", randomBytes(300_000));
  await node.on("vault", "add", "data", node.usb, ...node.key);
  Deno.truncateSync(`${node.home}/volumes/data/packs/000001`, 1000);
  {
    await using file = await node.client.open("/data/photo", O.WRONLY);
    await file.write(200_000, randomBytes(10));
  }
  await node.fails(/cannot record/, "vault", "sync");
  assert.match(await node.on("status", "--short"), /attention.*cannot record writes/s);
  await node.client.writeFile("/data/photo", randomBytes(300_000));
  await node.on("vault", "sync");
});

slow.test("damage that a restore finds is reported, and repaired by the next update", async () => {
  await using node = await startNode();
  const { on, fails, usb, key } = node;
  // More packs than the sample of an audit, so that `sync` cannot find all damage by itself.
  await node.client.writeFile("/data/film", randomBytes(45_000_000));
  await on("vault", "add", "data", usb, ...key);
  for (const name of readdirSync(usb, { recursive: true })) {
    if (Deno.statSync(`${usb}/${name}`).size > 1e6) Deno.truncateSync(`${usb}/${name}`);
  }
  await fails(/lacks the contents/, "vault", "restore", usb, "--as", "again", ...key);
  assert.match(await node.read("/status"), /objects are changed/);
  assert.equal((await lux9("vault", "sync", "--home", node.home)).code, 0);
  assert.match((await lux9("vault", "check", ...key, "--home", node.home)).out, /can be restored/);
});

slow.test("a vault inside a synced folder of its volume is refused, unless it is ignored", async () => {
  await using node = await startNode();
  const photos = Deno.makeTempDirSync({ prefix: "lux9-photos-" });
  try {
    Deno.writeTextFileSync(`${photos}/.lux9ignore`, "/ignored\n");
    Deno.symlinkSync(photos, node.usb);
    await node.on("folder", "add", photos, "/data/photos");
    for (const vault of [photos, `${node.usb}/new`]) {
      await node.fails(/would store itself/, "vault", "add", "data", vault, ...node.key);
    }
    await node.on("vault", "add", "data", `${photos}/ignored`, ...node.key);
    await node.on("vault", "rm", "data", `${photos}/ignored`);
  } finally {
    rmSync(photos, { recursive: true });
  }
});

slow.test("a synced folder around a vault of its volume is refused, unless it ignores the vault", async () => {
  await using node = await startNode();
  const photos = Deno.makeTempDirSync({ prefix: "lux9-photos-" });
  try {
    await node.on("vault", "add", "data", `${photos}/backup`, ...node.key);
    await node.fails(/would store itself/, "folder", "add", photos, "/data/photos");
    Deno.writeTextFileSync(`${photos}/.lux9ignore`, "/backup\n");
    await node.on("folder", "add", photos, "/data/photos");
    await node.on("vault", "rm", "data", `${photos}/backup`);
  } finally {
    rmSync(photos, { recursive: true });
  }
});

slow.test("sync says that it has repaired a missing object", async () => {
  await using node = await startNode();
  await node.client.writeFile("/data/photo", randomBytes(2_000_000));
  await node.on("vault", "add", "data", node.usb, ...node.key);
  for (const name of readdirSync(node.usb, { recursive: true })) {
    if (Deno.statSync(`${node.usb}/${name}`).size > 1e6) Deno.removeSync(`${node.usb}/${name}`);
  }
  const { err } = await lux9("vault", "sync", "--home", node.home);
  assert.match(err.trim(), /^.*1 object is missing\. That is repaired now$/);
  assert.match(await node.on("vault", "check", ...node.key), /can be restored/);
});
