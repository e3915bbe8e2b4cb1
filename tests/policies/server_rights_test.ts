import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { ownerOnlyWarnings, serverWarnings } from "../../cli/mesh/subcommands/owner_only_files.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { until } from "../support/slowness.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { tempFolder } from "./ruled_node.ts";

const SOURCE = `import { existsSync } from "node:fs";
import { files, NineError } from "lux9";
export default ({ tree, stateFolder }) => {
  if (existsSync(stateFolder + "/broken")) throw new Error("private at the start");
  return files({
    refusal() { throw new NineError("EINVAL", "Write a city"); },
    fault() { throw new Error("private in a read"); },
    relayed: async () => (await tree()).readText("/data/private"),
    session: { mode: 0o600, read: () => "" },
    denied: { mode: 0o600, read: () => "" },
  });
};`;

Deno.test("a server's errors and files reach the right people", async (t) => {
  using folder = tempFolder();
  const address = `unix!${folder.path}/9p`;
  await using node = await hostingNode(`listen: ["${address},users=none"]\nexport: [{path: /s, to: [beta]}]`);
  await node.order("add", "s", {
    module: node.source("s.ts", SOURCE),
    at: "/s",
    openTo: ["peers"],
    grants: { tree: [{ path: "/data", write: false }] },
  });
  await using anybody = await Tree.dial(address);
  const socket = `unix!${node.home}/run/9p`;
  await using owner = await Tree.dial(socket, { uname: "", nUname: Deno.uid()! });
  await using token = await Tree.dial(socket, {
    uname: delegatedUname({ scopes: [{ path: "/s", write: false }] }),
  });

  await t.step("its own error reaches everybody", async () => {
    for (const tree of [owner, anybody, token]) {
      await assert.rejects(tree.readText("/s/refusal"), { code: "EINVAL", message: "Write a city" });
    }
  });

  await t.step("an exception reaches the owner and the log, with the path that failed", async () => {
    for (
      const [name, text] of [
        ["fault", /private in a read/],
        ["relayed", /\/data\/private in the node's tree/],
      ] as const
    ) {
      for (const tree of [anybody, token]) {
        await assert.rejects(tree.readText(`/s/${name}`), { message: /^The server s failed: .* why$/ });
        assert.doesNotMatch(await tree.readText("/log/errors"), /private/);
      }
      await until("it is logged", async () => text.test(await node.read("/proc/s/log")));
      await assert.rejects(owner.readText(`/s/${name}`), text);
    }
  });

  await t.step("mesh allow names the owner-only files that no rule denies", async () => {
    await node.write(
      "/policies/s.yaml",
      'rules: [{ deny: all, who: "node:beta", path: /s/denied }] # later: node:beta',
    );
    const lines = await ownerOnlyWarnings(owner, "beta", "/s");
    assert.deepEqual(lines.filter((line) => line.startsWith(" ")), ["  /s/session (mode 0600)"]);
  });

  await t.step("opening a server below an export names them too", async () => {
    const allowed = [{ node: "beta", paths: [{ path: "/s", write: false, compute: false }] }];
    const after = async (remove: boolean) =>
      serverWarnings(owner, await node.order("set", "s", { openTo: ["peers"], remove }), allowed);
    assert.deepEqual(await after(true), []);
    assert.ok((await after(false)).includes("  /s/session (mode 0600)"));
  });

  await t.step("an exception at its start reaches only the owner", async () => {
    node.source("servers/s/state/broken", "");
    await assert.rejects(node.order("restart", "s"), /private at the start/);
    await assert.rejects(anybody.readText("/s/refusal"), { code: "ENOTCONN" });
    assert.match(await owner.readText("/status"), /private at the start/);
    for (const path of ["/status", "/status.json", "/log/errors"]) {
      assert.doesNotMatch(await anybody.readText(path), /private/);
    }
  });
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
