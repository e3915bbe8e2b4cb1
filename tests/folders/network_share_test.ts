import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { skipUnless } from "../support/skip.ts";
import { skipTime } from "../support/skip_time.ts";
import { assertTook, eventually } from "../support/slowness.ts";
import { FolderNode, SyncedFolder } from "./synced_folder.ts";

const BINDFS = {
  reason: "it needs root and bindfs",
  isThere: () => Deno.uid() === 0 && spawnSync("bindfs", ["--version"]).status === 0,
};

/** Mounts a share with the file `docs/file`. Its server can be stopped, as when a NAS hangs. */
async function mountShare(node: FolderNode, cacheSeconds = 0) {
  const exported = node.folder({ "docs/file": "text" });
  const { folder } = node.folder();
  const cache =
    `attr_timeout=${cacheSeconds},entry_timeout=${cacheSeconds},negative_timeout=${cacheSeconds}` +
    (cacheSeconds > 0 ? ",kernel_cache" : "");
  const server = spawn("bindfs", ["-f", "-o", cache, exported.folder, folder]);
  const ended = once(server, "exit");
  await eventually(() => mountedAt(folder) !== undefined);
  const resume = () => Deno.kill(server.pid!, "SIGCONT");
  return {
    exported,
    docs: new SyncedFolder(node.node, `${folder}/docs`, "/data/docs"),
    hang: () => Deno.kill(server.pid!, "SIGSTOP"),
    resume,
    async [Symbol.asyncDispose]() {
      resume();
      spawnSync("umount", ["--lazy", folder]);
      server.kill();
      await ended;
    },
  };
}

function test(name: string, run: (node: FolderNode) => Promise<void>): void {
  Deno.test(name, async () => {
    if (!skipUnless(name, BINDFS)) return;
    await using node = await FolderNode.start();
    await run(node);
  });
}

test("a folder on a share that hangs holds up no local folder, and no wait after the first 45 s", async (node) => {
  await using share = await mountShare(node);
  const local = await node.folder().add();
  await share.docs.add();
  share.hang();
  const scanned = assert.rejects(share.docs.order("scan"), /no progress for 45 s/);
  await eventually(async () => (await share.docs.status()).state === "failing", "the share is blamed");

  local.write("new", "written during the hang");
  const copied = () => node.node.client.readText(`${local.path}/new`).catch(() => undefined);
  await eventually(async () => await copied() === "written during the hang", "the local file is synced");
  assert.notEqual((await local.status()).state, "failing");

  using _stall = skipTime(46_000);
  await scanned;
  const beganMs = performance.now();
  await assert.rejects(share.docs.order("scan"), /no progress for 45 s/);
  assert.equal((await share.docs.status()).state, "failing");
  assertTook(performance.now() - beganMs, 4000, "a wait for a folder that is known to hang");
});

test("a folder below a share that hangs blocks no start, and starts when the share answers", async (node) => {
  await using share = await mountShare(node);
  const local = node.folder({ file: "local" });
  share.hang();
  const entries = [share.docs, local].map(({ folder, path }) => ({ folder, path }));
  await node.node.tree.services.apply(node.node.parse(JSON.stringify({ folders: entries })));
  assert.match((await share.docs.status()).reason!, /share does not answer/);
  await local.order("wait");
  assert.deepEqual(await local.inTree(), { file: "local" });

  share.resume();
  await eventually(async () => (await share.docs.status()).state === "synced", "it starts by itself");
  assert.deepEqual(await share.docs.inTree(), { file: "text" });
});

test("a symlink on a share does not hide that two folders overlap", async (node) => {
  await using share = await mountShare(node);
  Deno.symlinkSync("docs", share.exported.at("alias"));
  await share.docs.add();
  const alias = new SyncedFolder(node.node, share.docs.folder.replace(/docs$/, "alias"), "/data/alias");
  await assert.rejects(alias.add(), /overlaps/);
});

test("a scan finds the edits that the kernel's cache of a share hides", async (node) => {
  await using share = await mountShare(node, 3600);
  const { exported, docs } = share;
  for (const name of ["replaced", "removed", "returned", "same size"]) exported.write(`docs/${name}`, "old");
  await docs.add();
  Deno.removeSync(exported.at("docs/returned"));
  await docs.order("scan");

  exported.write("docs/file", "edited on the server");
  exported.write("docs/same size", "new");
  exported.write("docs/draft", "saved by a rename");
  Deno.renameSync(exported.at("docs/draft"), exported.at("docs/replaced"));
  Deno.removeSync(exported.at("docs/removed"));
  exported.write("docs/returned", "is back");
  exported.write("docs/added", "new");
  await docs.order("scan");
  assert.deepEqual(await docs.inTree(), {
    file: "edited on the server",
    replaced: "saved by a rename",
    returned: "is back",
    added: "new",
    "same size": "new",
  });
});

test("a folder is incomplete while the kernel takes a share's new file for missing", async (node) => {
  await using share = await mountShare(node, 3600);
  await share.docs.add();
  assert.equal(existsSync(share.docs.at("late")), false);
  share.exported.write("docs/late", "new");
  const { state, problems } = await share.docs.order("scan");
  assert.equal(state, "incomplete");
  assert.match(JSON.stringify(problems), /late.*the cache of the mount/);
});
