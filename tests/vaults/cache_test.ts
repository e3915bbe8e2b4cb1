/** Bounded volumes, by their commands. */
import assert from "node:assert/strict";
import type { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { readdirSync, renameSync, statSync } from "node:fs";
import { O } from "../../9p/mod.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { startNode, type VaultNode } from "./vault_node.ts";
import { lux9 } from "../support/lux9_command.ts";

const MB = 1e6;

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true }).reduce(
    (sum, name) => sum + (statSync(`${folder}/${name}`, { throwIfNoEntry: false })?.blocks ?? 0) * 512,
    0,
  );
}

async function expect(node: VaultNode, path: string, bytes: Buffer) {
  assert.ok(bytes.equals(await node.client.readFile(path).catch(() => new Uint8Array())), path);
}

Deno.test("a volume that is larger than its bound", async (t) => {
  await using node = await startNode();
  const { on, fails, usb, key, client } = node;
  const packBytes = () => bytesIn(`${node.home}/volumes/data/packs`);
  const cache = async () => JSON.parse(await node.read("/volumes.json"))[0].cache;
  const [old, hot, pinned, large] = [3, 1, 2, 30].map((size) => randomBytes(size * MB));

  await t.step("needs a place for the rest", async () => {
    await client.writeFile("/data/photo", old);
    await node.write("/data/note.md", "a small text\n");
    await on("snapshot", "create", "data", "monday");
    await fails(/nowhere to go/, "volume", "cache", "data", "8MB");
    await on("vault", "add", "data", usb, ...key);
    assert.match(
      await on("volume", "cache", "data", "8MB"),
      /of at most 8(\.0+)? MB here, and the rest in .*usb/,
    );
  });

  if (IS_SHORT) return;

  await t.step("takes and returns a file of several times the bound", async () => {
    await client.mkdir("/data/trip", 0o755);
    await client.writeFile("/data/trip/map", pinned);
    await client.writeFile("/data/hot", hot);
    let peak = 0;
    using _watch = setInterval(() => peak = Math.max(peak, packBytes()), 20);
    await client.writeFile("/data/photo", large);
    await expect(node, "/data/photo", large);
    await Promise.all([expect(node, "/snap/data/monday/photo", old), expect(node, "/data/photo", large)]);
    assert.ok(peak < 20 * MB, `${peak} bytes in packs`);
    await until("the packs fit the bound", () => packBytes() < 8.5 * MB);
  });

  await t.step("keeps pins, texts and the last used without the vault, and writers wait for it", async () => {
    await on("volume", "pin", "/data/trip");
    for (let i = 0; i < 12; i++) {
      await expect(node, "/data/hot", hot);
      await client.writeFile(`/data/filler${i}`, randomBytes(0.8 * MB));
      // This waits for the index. A write counts as a use when it reaches its pack.
      await cache();
    }
    await on("vault", "sync");
    renameSync(usb, `${usb}-away`);
    await expect(node, "/data/trip/map", pinned);
    await expect(node, "/data/hot", hot);
    assert.equal(await node.read("/data/note.md"), "a small text\n");
    const late = randomBytes(12 * MB);
    const written = client.writeFile("/data/late", late);
    await until(
      "the writer waits",
      async () => (await cache()).areWritersWaiting && /mount its disk/.test((await cache()).trouble),
    );
    await assert.rejects(client.readFile("/data/photo"), { code: "EIO" });
    renameSync(`${usb}-away`, usb);
    await written;
    await expect(node, "/data/late", late);
  });

  await t.step("keeps its vault, and fills a second one through it", async () => {
    await fails(/only copy/, "vault", "rm", "data", usb, "--drop", "--yes");
    await fails(/only copy/, "vault", "rm", "data", usb);
    await fails(/only copy/, "vault", "rm", "data", usb, "--dry-run");
    await on("vault", "add", "data", `${usb}2`);
    assert.equal((await on("vault", "check", ...key)).match(/can be restored/g)?.length, 2);
    await on("vault", "rm", "data", `${usb}2`);
    await on("vault", "restore", `${usb}2`, "--as", "whole", ...key);
    await expect(node, "/vol/whole/photo", large);
    await expect(node, "/snap/whole/monday/photo", old);
  });

  await t.step("comes back in a new home, whose claim outlasts the first one's purge", async () => {
    await using other = await startNode();
    await other.on("vault", "restore", usb, "--cache", "8MB", ...key);
    assert.ok(bytesIn(`${other.home}/volumes/data/packs`) < MB);
    await expect(other, "/snap/data/monday/photo", old);
    assert.match((await lux9("status", "--short", "--home", other.home)).out, /not backed up/);
    await other.on("snapshot", "create", "data", "tuesday");
    await client.remove("/data/photo");
    await assert.rejects(on("volume", "purge", "/data/photo", "--yes"), /NOT erased/);
    await on("vault", "sync");
    await expect(other, "/snap/data/tuesday/photo", large);
  });

  await t.step("frees the vault once that claim is forgotten", async () => {
    const before = bytesIn(usb);
    await on(
      "vault",
      "rm",
      "data",
      usb,
      "--forget",
      /claim (\w+)/.exec(await on("vault", "ls"))![1],
      "--yes",
    );
    // The photo has 30 MB. Its first and last pack of 4 MiB stay if other files fill half of them.
    assert.ok(bytesIn(usb) < before - 25 * MB, `${bytesIn(usb)} of ${before}`);
  });

  await t.step("keeps its vault while the end of the bound is unfinished", async () => {
    renameSync(usb, `${usb}-away`);
    try {
      await fails(/still lacks contents/, "volume", "cache", "data", "none");
      await fails(/only copy/, "vault", "rm", "data", usb);
      assert.match(await on("volume", "cache", "data"), /still to be fetched from .*usb/);
      assert.match(await on("vault", "ls"), /no backup/);
    } finally {
      renameSync(`${usb}-away`, usb);
    }
  });

  await t.step("becomes whole again", async () => {
    await on("volume", "cache", "data", "none");
    await on("vault", "rm", "data", usb, "--drop", "--yes");
    await expect(node, "/snap/data/monday/photo", old);
    await on("volume", "verify", "data");
  });
});

slow.test("a write goes on although the contents around it fill the cache", async () => {
  await using node = await startNode();
  const film = randomBytes(4 * MB);
  Deno.writeFileSync(`${node.home}/a/film`, film);
  await node.on("vault", "add", "data", node.usb, ...node.key);
  await node.on("volume", "cache", "data", "1MB");
  let isWritten = false;
  node.on("put", `${node.home}/a/film`, "/data/film").then(() => isWritten = true, () => {});
  await until("the file is written", () => isWritten);
  await expect(node, "/data/film", film);
});

slow.test("a patch reaches the vault although it moves the cuts of evicted contents", async () => {
  await using node = await startNode();
  // Equal bytes are cut at fixed distances, so the new cuts never meet the old ones.
  const image = randomBytes(9 * MB).fill(255, 0, 8 * MB);
  await node.client.writeFile("/data/image", image);
  await node.on("vault", "add", "data", node.usb, ...node.key);
  await using other = await startNode();
  await other.on("vault", "restore", node.usb, ...node.key, "--cache", "8MB");
  const patch = randomBytes(200_000);
  image.set(patch, 1000);
  {
    await using file = await other.client.open("/data/image", O.WRONLY);
    await file.write(1000, patch);
  }
  await other.on("vault", "sync");
  await node.on("vault", "sync");
  await expect(node, "/data/image", image);
});
