import assert from "node:assert/strict";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing } from "./rig.ts";

const missing = rigMissing() ?? (Deno.uid() === 0 ? undefined : "root");

interopTest("fuse: root's mount of another user's node admits that user and no other", missing, async () => {
  await using rig = await Rig.start();
  await Deno.chown(rig.address.replace(/^unix!/, ""), 1000, 1000);
  await using mount = await rig.mount("--aname", "/volume");
  const file = `${mount.directory}/file`;
  await Deno.writeTextFile(file, "text", { mode: 0o644 });
  const succeeds = async (program: string, uid: number) =>
    (await new Deno.Command(program, { args: [file], uid, gid: uid, cwd: "/" }).output()).success;
  for (const program of ["cat", "stat"]) {
    assert.deepEqual([await succeeds(program, 1000), await succeeds(program, 1001)], [true, false], program);
  }
});
