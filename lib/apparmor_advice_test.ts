import assert from "node:assert/strict";
import { withAppArmorAdvice } from "./apparmor_advice.ts";

Deno.test("withAppArmorAdvice blames only a profile that exists, and only for a denied mount", () => {
  const denied = "fusermount3: mount failed: Permission denied";
  const other = "fusermount3: failed to open /dev/fuse: Permission denied";
  assert.match(withAppArmorAdvice(denied, true), /denied\. AppArmor.*local\/fusermount3/);
  assert.equal(withAppArmorAdvice(denied, false), denied);
  assert.equal(withAppArmorAdvice(other, true), other);
});
