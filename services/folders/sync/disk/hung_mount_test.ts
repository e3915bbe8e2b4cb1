import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mountedAt } from "../../../../servers/host/mounts/mount_table.ts";
import { skipUnless } from "../../../../tests/support/skip.ts";
import { eventually } from "../../../../tests/support/slowness.ts";
import { Errno } from "../../../../os/mod.ts";
import { readRights } from "../rights/read_rights.ts";
import { Disk } from "./disk.ts";

const NAME = "neither a scan nor a backup asks the server of a share that is mounted inside the folder";
const BINDFS = {
  reason: "it needs root and bindfs",
  isThere: () => Deno.uid() === 0 && spawnSync("bindfs", ["--version"]).status === 0,
};

Deno.test(NAME, async () => {
  if (!skipUnless(NAME, BINDFS)) return;
  const root = await Deno.realPath(await Deno.makeTempDir());
  const share = `${root}/home/share`;
  for (const path of [`${root}/server`, share]) await Deno.mkdir(path, { recursive: true });
  const server = spawn("bindfs", ["-f", "-o", "attr_timeout=0", `${root}/server`, share]);
  const ended = once(server, "exit");
  // The call is synchronous, so only another process could end a hang.
  const rescuer = spawn("bash", ["-c", `read -t 30 || kill -CONT ${server.pid}`]);
  const rescuerEnded = once(rescuer, "exit");
  const isStopped = () => /^State:\s+T/m.test(Deno.readTextFileSync(`/proc/${server.pid}/status`));
  try {
    await eventually(() => mountedAt(share) !== undefined);
    Deno.statSync(share);
    Deno.kill(server.pid!, "SIGSTOP");
    await eventually(isStopped);
    using disk = new Disk(`${root}/home`);
    assert.equal(disk.stat("share")?.kind, "mount");
    // The volume may still have the directory that the share now covers, and the names in it.
    assert.throws(() => readRights(disk, "share"), { errno: Errno.ESTALE });
    assert.throws(() => readRights(disk, "share/below"), { errno: Errno.ESTALE });
    assert.equal(disk.find("share/below"), undefined);
    assert.ok(isStopped());
  } finally {
    Deno.kill(server.pid!, "SIGCONT");
    rescuer.kill();
    spawnSync("umount", [share]);
    await Promise.all([ended, rescuerEnded]);
    await Deno.remove(root, { recursive: true });
  }
});
