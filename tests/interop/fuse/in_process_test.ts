/** The life of a mount that the node serves itself. */
import assert from "node:assert/strict";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { slow } from "../../support/form.ts";
import { eventually } from "../../support/slowness.ts";
import { Tree } from "../../../9p/mod.ts";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";
import { LAUNCHER } from "../../../os/mod.ts";
import { recordLatency } from "../../support/record_latency.ts";

interopTest("in-process: the node and its mount", rigMissing("flock", "timeout"), async (t) => {
  await using rig = await Rig.start();
  const { directory } = await rig.mountInProcess();
  const inMount = (script: string, ...words: string[]) => sh(`cd "$1"; ${script}`, directory, ...words);

  await t.step("a read that waits can be interrupted", async () => {
    assert.equal(await inMount("timeout -s INT 0.3 cat log/events >/dev/null || echo $?"), "124");
  });

  await t.step("reasons are in the log, and changes in the audit", async () => {
    await inMount("test ! -e volume/absent; echo text >volume/f");
    assert.match(await rig.lux9("cat", "/log/errors"), /"path":"\/volume\/absent","code":"ENOENT"/);
    assert.match(await rig.lux9("cat", "/log/audit"), /\/volume\/f/);
  });

  await t.step("a name that somebody else has moved is not removed at its new place", async () => {
    await inMount('echo text >host/a; mv "$2/a" "$2/b"; rm -f host/a', rig.hostFolder);
    assert.equal(await inMount("cat host/b"), "text");
  });

  await t.step("other clients are served while the mount is busy", async () => {
    await using tree = await Tree.dial(rig.address);
    const busy = inMount("touch mem/busy; while test -e mem/busy; do test ! -e mem/absent; done");
    await eventually(() => tree.stat("/mem/busy").then(() => true, () => false), "it is busy");
    const start = performance.now();
    for (let i = 0; i < 20; i++) await tree.stat("/mem");
    const ms = performance.now() - start;
    await tree.remove("/mem/busy");
    await busy;
    recordLatency("60 requests beside a busy mount", ms);
  });

  await t.step("the node does not look for a socket in its own mount", async () => {
    await Deno.symlink(directory, `${rig.folder}/link`);
    for (const above of [directory, `${rig.folder}/link`]) {
      await assert.rejects(
        rig.lux9("import", `unix!${above}/mem/absent/socket`, "/again"),
        /in a mount of Lux9/,
      );
    }
  });

  await t.step("after lux9 umount the node goes on", async () => {
    await sh('"$1" umount "$2"', LAUNCHER, directory);
    assert.equal(await rig.lux9("cat", "/volume/f"), "text\n");
    assert.equal(await rig.node.end("SIGTERM"), 0);
  });
});

slow(interopTest)(
  "in-process: kill -9 leaves no mount, no waiting program and no lost write",
  rigMissing(),
  async () => {
    await using rig = await Rig.start();
    const { directory } = await rig.mountInProcess();
    const script = 'cd "$1/volume"; i=0; while echo $((i += 1)) >>lines; do echo $i >>"$2/done"; done';
    const writing = sh(script, directory, rig.folder).catch(() => {});
    const done = async () =>
      (await Deno.readTextFile(`${rig.folder}/done`).catch(() => "")).split("\n").length - 1;
    await eventually(async () => await done() > 200, "it has written");
    await rig.node.end("SIGKILL");
    await writing;
    await eventually(() => !mountedAt(directory), "the mount goes");
    await rig.mountInProcess();
    assert.equal(
      await sh('head -n "$2" "$1/volume/lines" | tail -n 1', directory, `${await done()}`),
      `${await done()}`,
    );
    assert.equal(await rig.node.end("SIGTERM"), 0);
    assert.equal(mountedAt(directory), undefined);
  },
);

slow(interopTest)(
  "in-process: a mount in a served folder is shown, and not entered",
  rigMissing(),
  async () => {
    await using rig = await Rig.start();
    await rig.node.end("SIGTERM");
    const directory = `${rig.hostFolder}/tree`;
    await assert.rejects(
      sh(
        'mkdir "$2"; cd "$2"; exec "$1" up --home "$3" --mount . --in-process',
        LAUNCHER,
        directory,
        rig.home,
      ),
      /working directory/,
    );
    await rig.up("--mount", directory, "--in-process");
    assert.equal(await sh('ls "$1/host"', directory), "tree");
    await assert.rejects(sh('ls "$1/host/tree/"', directory), /busy/);
  },
);
