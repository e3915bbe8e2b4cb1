import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { skipUnless } from "../support/skip.ts";
import { eventually } from "../support/slowness.ts";
import { FolderNode } from "./synced_folder.ts";

const NAME = "a folder on a share that hangs holds up no local folder";
const BINDFS = {
  reason: "it needs root and bindfs",
  isThere: () => Deno.uid() === 0 && spawnSync("bindfs", ["--version"]).status === 0,
};

Deno.test(NAME, async () => {
  if (!skipUnless(NAME, BINDFS)) return;
  await using node = await FolderNode.start();
  const local = node.folder();
  const remote = node.folder();
  const exported = node.folder({ file: "text" });
  const server = spawn("bindfs", ["-f", "-o", "attr_timeout=0", exported.folder, remote.folder]);
  const ended = once(server, "exit");
  let scanned: Promise<unknown> | undefined;
  try {
    await eventually(() => mountedAt(remote.folder) !== undefined);
    await local.add();
    await remote.add();
    Deno.kill(server.pid!, "SIGSTOP");
    scanned = Promise.allSettled([remote.order("scan")]);
    await eventually(async () => (await remote.status()).state === "failing", "the share is blamed");

    local.write("new", "written during the hang");
    const copied = () => node.node.client.readText(`${local.path}/new`).catch(() => undefined);
    await eventually(async () => await copied() === "written during the hang", "the local file is synced");
    assert.notEqual((await local.status()).state, "failing");
  } finally {
    Deno.kill(server.pid!, "SIGCONT");
    await scanned;
    spawnSync("umount", ["--lazy", remote.folder]);
    await ended;
  }
});
