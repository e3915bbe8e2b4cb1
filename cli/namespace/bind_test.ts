import assert from "node:assert/strict";
import { liveNode } from "../../services/testing/live_node.ts";
import { ok } from "../../tests/support/lux9_command.ts";

Deno.test("a bind of a union shows all its members, and creates files in the same one", async () => {
  await using node = await liveNode(`mounts: [
    {at: /a, mem: {}}, {at: /b, mem: {}}, {at: /c, mem: {}},
    {at: /union, bind: /a}, {at: /union, bind: /b, order: after, create: true}, {at: /declared, bind: /union}]`);
  const lux9 = (...args: string[]) => ok(...args, "--home", node.home);
  const names = async (path: string) => (await lux9("ls", path)).split(/\/?\n/).filter(Boolean).sort().join();
  for (const name of ["a", "b", "c"]) await lux9("mkdir", `/${name}/in-${name}`);
  await lux9("bind", "/union/", "/other");
  await lux9("bind", "-a", "/union", "/c");
  assert.equal(await names("/declared"), "in-a,in-b");
  assert.equal(await names("/other"), "in-a,in-b");
  assert.equal(await names("/c"), "in-a,in-b,in-c");
  await lux9("mkdir", "/other/new");
  await lux9("mkdir", "/c/own");
  assert.equal(await names("/b"), "in-b,new");
  await lux9("unmount", "/union", "/c");
  assert.equal(await names("/c"), "in-c,own");
});
