import "./older_results.ts";
import assert from "node:assert/strict";
import { closeSync, openSync } from "node:fs";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import { isOutputOf } from "../../faces/fuse/kernel/caller.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { Disk } from "../../services/folders/sync/disk/disk.ts";
import { hasLocalWriter } from "../../services/folders/sync/disk/local_writers.ts";
import { Rig, rigMissing, sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { computingMissing } from "../interop/server.ts";
import { cleanUp } from "./restricted.ts";
import { eventually } from "../support/slowness.ts";

const noRoot = Deno.uid() === 0 ? undefined : "needs root";

interopTest("a synced folder leaves bind mounts out where statx does not mark them", noRoot, async () => {
  const folder = await Deno.makeTempDir();
  await using _removed = cleanUp('umount -l "$1/in/dir" "$1/in/file"; rm -rf "$1"', folder);
  await sh(
    `cd "$1"; mkdir -p dir in/dir in/plain/dir; touch file in/file
    mount --bind dir in/dir; mount --bind file in/file`,
    folder,
  );
  using disk = new Disk(`${folder}/in`);
  assert.deepEqual(["dir", "file", "plain/dir"].map((path) => disk.stat(path)?.kind === "mount"), [
    true,
    true,
    false,
  ]);
  assert.throws(() => disk.list("dir"), { code: "ESTALE" });
});

Deno.test("open files are recognised where fdinfo has no inode numbers", () => {
  using stack = new DisposableStack();
  const written = stack.adopt(Deno.makeTempFileSync(), Deno.removeSync);
  const other = stack.adopt(Deno.makeTempFileSync(), Deno.removeSync);
  stack.adopt(openSync(written, "w"), closeSync);
  assert.ok(hasLocalWriter(stack.adopt(openSync(written, "r"), closeSync)));
  assert.ok(!hasLocalWriter(stack.adopt(openSync(other, "r"), closeSync)));
  assert.ok(isOutputOf(Deno.pid, Deno.statSync("/proc/self/fd/1").ino!));
  assert.ok(!isOutputOf(Deno.pid, Deno.statSync(written).ino!));
});

interopTest(
  "a mount works with the FUSE protocol of Linux 4.18",
  noRoot ?? rigMissing("python3", "setpriv") ?? await computingMissing(),
  async (t) => {
    await using rig = await Rig.start();
    const tree = `${rig.folder}/tree`;
    await Deno.mkdir(tree);
    const deno = [
      "run",
      "-A",
      "--preload",
      import.meta.resolve("./older_results.ts"),
      `${PROGRAM_ROOT}/cli/main.ts`,
    ];
    await using _daemon = new Deno.Command(Deno.execPath(), {
      args: [...deno, "mount", "-f", "--allow-other", "--addr", rig.address, tree],
      stdout: "null",
    }).spawn();
    await eventually(() => mountedAt(tree) !== undefined, "the tree is mounted");

    await t.step("computed files can be read and mapped", async () => {
      await sh('python3 "$1" "$2"', `${PROGRAM_ROOT}/tests/interop/fuse/made_up.py`, tree);
    });
    await t.step("another user's write clears the setuid bit", async () => {
      const script = `cd "$1/mem"; touch program; chmod 4777 program
        setpriv --reuid 1234 sh -pc 'echo changed >>program'; stat -c %a program`;
      assert.equal(await sh(script, tree), "777");
    });
  },
);
