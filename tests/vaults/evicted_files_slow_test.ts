/** The background readers and the commands that meet evicted contents. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, renameSync } from "node:fs";
import { Tokens } from "../../faces/access/mod.ts";
import { isEvicted } from "../../faces/client/files/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { mustRun } from "../interop/command.ts";
import { lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { countFetches, MB } from "./cache_gauges.ts";
import { startNode } from "./vault_node.ts";
import { LAUNCHER } from "../../os/mod.ts";

Deno.test("evicted files", async (t) => {
  await using node = await startNode();
  const { on, fails, client, usb, key, home } = node;
  using fetches = countFetches();
  const said = (...words: string[]) =>
    lux9(...words, "--home", home).then(({ code, out, err }) => `${code} ${out}${err}`);
  const text = (word: string) => `${word} ${randomBytes(50_000).toHex()}\n`;
  const old = randomBytes(MB);
  const gone = randomBytes(MB);
  async function evict(path: string): Promise<void> {
    await until(`${path} has left`, async () => {
      await client.writeFile("/data/filler", randomBytes(12 * MB));
      return await isEvicted(client, path);
    }, 60_000);
  }
  await on("vault", "add", "data", usb, ...key);
  await on("volume", "cache", "data", "8MB");
  await client.mkdir("/data/texts", 0o755);
  await node.write("/data/texts/unseen.txt", text("walrus"));
  await client.writeFile("/data/photo", old);
  await on("snapshot", "create", "data", "monday");
  await client.writeFile("/data/photo", randomBytes(MB));
  await client.writeFile("/data/gone", gone);
  await evict("/data/gone");
  await node.write("/data/texts/seen.txt", text("penguin"));
  await node.read("/x/sha256/data/texts/seen.txt");
  fetches.take();
  await on("search", "penguin");
  assert.equal(fetches.take(), 0);
  await evict("/data/texts/seen.txt");
  fetches.take();

  await t.step("are found if they were indexed, also after a rename, and counted otherwise", async () => {
    await client.rename("/data/texts", "/data/work");
    assert.match(
      await said("search", "penguin", "--in", "/data/work"),
      /^0 \/data\/work\/seen.txt.*Skipped the contents of 1 file/s,
    );
    assert.match(await said("search", "walrus"), /^1 .*Skipped the contents/);
    assert.equal(fetches.take(), 0);
  });

  const port = freePort();
  const headers = {
    authorization: `Bearer ${(await new Tokens(httpFolder(home)).create({ kind: "token" })).text}`,
  };
  await t.step("are not fetched for a listing or a thumbnail", async () => {
    await node.write("/data/work/sum.fn", "from: unseen.txt\npipe: [sha256]\n");
    await on("ls", "-l", "/data/work", "/x/sha256/data/work");
    await node.apply(`http: ["127.0.0.1:${port}"]`);
    for (
      const [route, status] of [
        ["run/sha256?path=/data/work/seen.txt&", 200],
        ["run/sha256?path=/data/work/unseen.txt&", 409],
        ["files/data/photo?", 409],
        ["files/data/work/sum.fn?", 200],
      ]
    ) {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1/${route}fetch=false`, { headers });
      assert.equal(response.status, status, await response.text());
    }
    assert.equal(fetches.take(), 0);
  });

  await t.step("have no backup in their vault, and no report fetches them", async () => {
    assert.match(
      await on("status", "--wait"),
      /^1 thing needs attention: data is not backed up.*only copy.*vault add data DIR/s,
    );
    assert.match(await said("advise"), /data has no backup.*vault add data DIR/s);
    assert.match(await on("du", "/data/gone"), /1(\.0+)? MB .*not on this node/);
    assert.match(await on("volume", "ls"), /keeps at most 8/);
    assert.match(await on("volume", "verify", "data"), /has a cache limit, and lux9 vault check/);
    assert.match(await said("volume", "rm", "data"), /^2 .*this replica's claim/);
    await on("vault", "sync", "--heal");
    assert.equal(fetches.take(), 0);
  });

  await t.step("fail with the reason while the vault is away, and a restore harms nothing", async () => {
    renameSync(usb, `${usb}-away`);
    using _back = { [Symbol.dispose]: () => renameSync(`${usb}-away`, usb) };
    await fails(/mount its disk/, "cat", "/data/photo");
    await fails(/mount its disk/, "get", "/data/photo", `${home}/b/photo`);
    assert.match(await on("why", "/data/photo"), /mount its disk/);
    const { qid } = await client.stat("/data/photo");
    await fails(/mount its disk/, "snapshot", "restore", "data", "monday", "/data/photo");
    const response = await fetch(`http://127.0.0.1:${port}/api/v1/volumes/data/snapshots/monday/restore`, {
      method: "POST",
      headers: { ...headers, "content-type": "application/json" },
      body: "{}",
    });
    assert.match(await response.text(), /Nothing was restored/);
    assert.deepEqual((await client.stat("/data/photo")).qid, qid);
    assert.match(await on("status", "--short"), /away, so evicted contents cannot be read/);
  });

  await t.step("are fetched for a recipe's reader, and then indexed", async () => {
    await until("the vault is read again", () => node.read("/data/work/sum").then(() => true, () => false));
    await on("volume", "pin", "/data/work");
    assert.match(await on("search", "walrus"), /unseen.txt/);
  });

  await t.step("are purged only with --yes, restored and exported", async () => {
    await client.remove("/data/gone");
    assert.match(await said("volume", "purge", "/data/gone"), /^2 .*\(1(\.0+)? MB\).*pass --yes/);
    await on("restore", "/data/gone");
    await on("snapshot", "restore", "data", "monday", "/data/photo");
    await mustRun("sh", [
      "-ec",
      '"$0" volume export data --home "$1" >"$1/c.tar"; tar -xf "$1/c.tar" -C "$1/c"',
      LAUNCHER,
      home,
    ]);
    assert.ok(old.equals(readFileSync(`${home}/c/photo`)) && gone.equals(readFileSync(`${home}/c/gone`)));
    assert.match(await said("volume", "retention", "data", "--size", "1GB"), /only contents on this node/);
  });

  await t.step("are backed up by a second vault", async () => {
    await on("vault", "add", "data", `${usb}2`);
    assert.match(await on("status", "--wait", "--check"), /^All is in sync and backed up/);
  });

  await t.step("reach a clone through the vault", async () => {
    await using other = await startNode();
    await other.fails(/lux9 vault add/, "volume", "clone", home, "data", "--as", "copy");
    await other.on("vault", "add", "copy", usb, ...key);
    assert.doesNotMatch(await other.on("du", "/vol/copy"), /^ *[1-9].*not on this node/m);
    assert.ok(old.equals(await other.client.readFile("/vol/copy/photo")));
  });
});
