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

Deno.test("a rule for a key of kv holds in transactions, for rollbacks and for the log", async () => {
  using folder = tempFolder();
  const address = `unix!${folder.path}/9p`;
  await using node = await hostingNode(`listen: ["${address},users=trust"]`);
  await node.order("add", "kv", { builtin: "kv", at: "/kv" });
  for (const key of ["free", "password", "fixed"]) await node.write(`/kv/keys/${key}`, key);
  await node.write(
    "/policies/kv.yaml",
    `rules:
  - { allow: all, who: [daemon, bin, sys], path: /kv }
  - { deny: all, who: daemon, path: /kv/keys/pass* }
  - { deny: [write, remove], who: daemon, path: /kv/keys/fixed }
  - { deny: read, who: sys, path: /kv/keys }
expect:
  - { who: daemon, may: read, path: /kv/tx/any/keys/password, is: deny }
  - { who: daemon, may: write, path: /kv/ctl, is: deny }`,
  );
  await using ruled = await Tree.dial(address, { uname: "daemon" });
  await using free = await Tree.dial(address, { uname: "bin" });
  await using blind = await Tree.dial(address, { uname: "sys" });
  await ruled.mkdir("/kv/tx/t");
  const keys = "/kv/tx/t/keys";
  const ways = [
    () => ruled.readText(`${keys}/password`),
    () => ruled.rename(`${keys}/password`, `${keys}/mine`),
    () => ruled.writeFile(`${keys}/passport`, "new"),
    () => ruled.writeFile(`${keys}/fixed`, "new"),
    () => ruled.rename(`${keys}/free`, `${keys}/fixed`),
    () => ruled.remove(`${keys}/fixed`),
    () => ruled.writeFile("/kv/ctl", "rollback 1"),
    () => blind.readText("/kv/log"),
  ];
  for (const way of ways) await assert.rejects(way(), { code: "EACCES" }, `${way}`);
  await ruled.writeFile(`${keys}/free`, await ruled.readText(`${keys}/fixed`));
  await ruled.writeFile("/kv/tx/t/ctl", "commit");
  assert.equal(await node.read("/kv/keys/free"), "fixed");
  await free.writeFile("/kv/ctl", "rollback 1");
  assert.equal(await node.read("/kv/keys/free"), "free");
});
