import assert from "node:assert/strict";
import { served } from "../../../9p/client/testing/served.ts";
import { formatAddress } from "../../../9p/mod.ts";
import { clearDeadMount } from "../../../cli/mount/dead_mount.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { until } from "../../support/slowness.ts";
import { mountFuse, ninepfuseMissing } from "../ninepfuse.ts";

Deno.test("a mount of 9pfuse is cleared only after its server has gone", {
  ignore: ninepfuseMissing() !== undefined,
}, async () => {
  await using node = await served(mem());
  await using mount = await mountFuse(formatAddress(node.address));
  assert.equal(await clearDeadMount(mount.directory), false);
  node.cut();
  await until("the mount is cleared", () => clearDeadMount(mount.directory), 10_000);
});
