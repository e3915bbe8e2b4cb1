import assert from "node:assert/strict";
import { rigMissing } from "./fuse/rig.ts";
import { interopTest } from "./interop_test_case.ts";
import { mountsByFuse } from "./mount/mount.ts";

const external = Deno.env.has("LUX9_TEST_ADDR") ? "only a node of our own has a home" : undefined;

interopTest("lux9 mount by FUSE, and umount", external ?? rigMissing(), async () => {
  const { failed, failures } = await mountsByFuse();
  assert.equal(failed, 0, failures);
});
