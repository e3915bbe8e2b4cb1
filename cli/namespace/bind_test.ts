import assert from "node:assert/strict";
import { liveNode } from "../../services/testing/live_node.ts";
import { lux9 } from "../../tests/support/lux9_command.ts";

Deno.test("a bind of a union names the members that it leaves out", async () => {
  await using node = await liveNode("mounts: [{at: /a, mem: {}}, {at: /b, mem: {}}]");
  const bind = (...args: string[]) => lux9("bind", ...args, "--home", node.home);
  assert.deepEqual(await bind("/a", "/union"), { code: 0, out: "", err: "" });
  assert.deepEqual(await bind("-a", "/b", "/union"), { code: 0, out: "", err: "" });
  const { code, err } = await bind("/union/", "/other");
  assert.equal(code, 0);
  assert.match(err, /\/other shows only its first member, \/a\. .* -a: \/b\n$/);
});
