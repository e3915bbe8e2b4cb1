import assert from "node:assert/strict";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing } from "./rig.ts";

interopTest("fuse: with --contain-links, no symlink leads out of the mount", rigMissing(), async () => {
  await using rig = await Rig.start();
  await using contained = await rig.mount("--contain-links", "--aname", "/volume");
  await using plain = await rig.mount("--aname", "/volume");
  const top = contained.directory;
  await Deno.mkdir(`${top}/sub`);
  await Deno.writeTextFile(`${top}/file`, "inside");
  await Deno.symlink("..", `${top}/sub/top`);
  for (const [i, target] of ["../file", "top/file", "./../sub/top/file"].entries()) {
    await Deno.symlink(target, `${top}/sub/in${i}`);
    assert.equal(await Deno.readTextFile(`${top}/sub/in${i}`), "inside");
  }
  for (const [i, target] of ["/etc", "../..", "top/.."].entries()) {
    await Deno.symlink(target, `${top}/sub/out${i}`);
    await assert.rejects(Deno.stat(`${top}/sub/out${i}`), Deno.errors.PermissionDenied);
    assert.ok((await Deno.stat(`${plain.directory}/sub/out${i}`)).isDirectory);
  }
});
