import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { tempFolder } from "./ruled_node.ts";

Deno.test("a policy lets users into a supervised server, which tells them apart", async () => {
  using folder = tempFolder();
  const address = `unix!${folder.path}/9p`;
  await using node = await hostingNode(`listen: ["${address},users=trust"]`);
  await node.order("add", "kv", { builtin: "kv", at: "/kv" });
  await using first = await Tree.dial(address, { uname: "daemon" });
  await using second = await Tree.dial(address, { uname: "bin" });
  await assert.rejects(first.mkdir("/kv/tx/t"), { code: "EACCES" });

  await node.write("/policies/kv.yaml", "rules: [{ allow: all, who: [daemon, bin], path: /kv }]");
  await first.mkdir("/kv/tx/t");
  await first.writeFile("/kv/tx/t/keys/a", "secret");
  for (const other of [second, node.client]) {
    assert.deepEqual(await Array.fromAsync(other.list("/kv/tx")), []);
    await assert.rejects(other.readText("/kv/tx/t/keys/a"), { code: "EACCES" });
    await assert.rejects(other.writeFile("/kv/tx/t/ctl", "commit"), { code: "EACCES" });
    await assert.rejects(other.remove("/kv/tx/t"), { code: "EACCES" });
  }
  await first.writeFile("/kv/tx/t/ctl", "commit");
  assert.match(await second.readText("/kv/log"), /^1 \S+ daemon commit t \+a\n$/);
});
