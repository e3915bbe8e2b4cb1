import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";

const SCRIPT = fileURLToPath(new URL("rewritten.py", import.meta.url));

interopTest("fuse: a file that is being rewritten shows no zeros", rigMissing("python3"), async (t) => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  await using other = await rig.mount();
  const writers = [
    ["in the same mount", "volume/a", `${mount.directory}/volume/a`],
    ["in another mount", "volume/b", `${other.directory}/volume/b`],
    ["in the host's folder", "host/c", `${rig.hostFolder}/c`],
  ];
  for (const [where, read, written] of writers) {
    await t.step(`the writer is ${where}`, async () => {
      assert.equal(await sh('python3 "$@" 0.7', SCRIPT, `${mount.directory}/${read}`, written), "");
    });
  }
});
