/** Rights are taken back on a node whose disk is full. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { MeshFolder, StoredMembership } from "../../mesh/runtime/mod.ts";
import { Grants } from "../../translators/library/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { run } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";

const missing = Deno.uid() === 0 ? await networkMissing() : "mounting a small disk needs root";

interopTest("a right is taken back on a full disk", missing, async (t) => {
  await using stack = new AsyncDisposableStack();
  const lab = stack.use(await Lab.start(["beta"]));
  const home = `${lab.network.folder}/alpha`;
  Deno.mkdirSync(home);
  await run("mount", "-t", "tmpfs", "-o", "size=160m,mode=700", "lux9-full", home);
  stack.defer(() => run("umount", "-l", home));
  const alpha = await lab.add("alpha", { host: "beta" });
  const beta = lab.node("beta");
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  const here = stack.use(await Tree.dial(alpha.node.socket));
  const there = stack.use(await Tree.dial(beta.node.socket));
  const order = (line: string) => here.writeFile("/mesh/ctl", `${line}\n`);
  const reads = (name: string) => there.readText(`/n/alpha/data/${name}`).then(() => true, () => false);
  const stored = () => new StoredMembership(MeshFolder.of(home));
  function fill(): void {
    using file = Deno.openSync(`${home}/filler`, { create: true, append: true });
    assert.throws(() => {
      for (const piece = new Uint8Array(1 << 20);;) file.writeSync(piece);
    }, /No space/);
  }
  for (const name of ["a", "b", "c"]) {
    await here.writeFile(`/data/${name}`, name);
    await order(`allow beta /data/${name}`);
  }
  await order("allow beta /data");
  await order("share data with=beta read-only");
  await lab.subscribe(beta);
  await until("beta reads", () => reads("a"));
  const hash = "0".repeat(64);
  const grants = () => new Grants(`${home}/grants.json`);
  grants().set(hash, [{ read: "/data" }]);

  await t.step("a read-only copy does not block a change that cannot be undone", async () => {
    await there.writeFile("/ctl", "volume create notes\n");
    const text = "retention: {daily: 20}";
    await there.writeFile("/configuration/ctl", `apply bytes=${text.length}\n${text}`);
  });

  await t.step("deny names the access that stays, also for a path without an entry", async () => {
    const { code, err } = await alpha.try("mesh", "deny", "beta", "/data/d");
    assert.equal(code, 1);
    assert.match(err, /a wider one includes it: beta may read \/data\./);
    assert.match(err, /The volume data at \/data stays shared with beta/);
  });

  await t.step("allow and explain say that a server is closed to other nodes", async () => {
    await alpha.run("server", "add", "kv", "--at", "/kv");
    const { err } = await alpha.try("mesh", "allow", "beta", "/kv");
    const explained = await alpha.run("policy", "explain", "node:beta", "read", "/kv/keys/new");
    await assert.rejects(there.stat("/n/alpha/kv"));
    await order("deny beta /kv");
    await alpha.run("server", "rm", "kv");
    assert.match(err, /no effect.*openTo/);
    assert.match(explained, /^deny: .*openTo/);
  });

  await t.step("allow and deny take a path that ends with a slash", async () => {
    await here.mkdir("/data/folder");
    const { code, err } = await alpha.try("mesh", "allow", "beta", "/data/folder/");
    assert.deepEqual([code, err], [0, ""]);
    assert.match((await alpha.try("mesh", "deny", "beta", "/data/folder/")).err, /folder is removed/);
  });

  await t.step("sharing again names the nodes that it drops", async () => {
    const { err } = await alpha.try("share", "data", "--with", "alpha");
    await order("share data with=beta read-only");
    assert.match(err, /no longer shared with beta/);
  });

  await t.step("a path, also of an open file; a wider entry is named", async () => {
    await using file = await there.open("/n/alpha/data/a");
    fill();
    const { code, err } = await alpha.try("mesh", "deny", "beta", "/data/a");
    assert.equal(code, 1);
    assert.match(err, /a wider one includes it: beta may read \/data\./);
    fill();
    await alpha.run("ask", "stop beta from reading /data", "--pick", "1", "--yes");
    await assert.rejects(file.readBytes(0, 1));
    assert.doesNotMatch(Deno.readTextFileSync(`${home}/lux9.yaml`), /\/data(?!\/[bc])/);
  });

  await t.step("by a policy, and of a translator", async () => {
    fill();
    await here.writeFile("/policies/b.yaml", "rules: [{deny: read, who: everyone, path: /data/b}]");
    assert.deepEqual([await reads("b"), await reads("c")], [false, true]);
    fill();
    grants().set(hash, []);
    assert.deepEqual(grants().of(hash), []);
  });

  await t.step("a role, and a shared volume", async () => {
    fill();
    await order("role beta relay");
    assert.equal(await reads("c"), false);
    assert.deepEqual(JSON.parse(await here.readText("/mesh/allowed.json")), []);
    assert.deepEqual((await alpha.status()).volumes[0].with, []);
    await order("role beta member");
    fill();
    await order("unshare data");
    assert.equal(stored().membership.volumes.size, 0);
    await until("beta reads again", () => reads("c"));
  });

  await t.step("a member, if that cannot be saved: at once, and on disk later", async () => {
    // A volume gives up its ballast at any time, so a folder stands for the full disk.
    Deno.mkdirSync(`${home}/mesh/operations.new`);
    const { code, err } = await alpha.try("mesh", "revoke", "beta");
    assert.equal(code, 1);
    assert.match(err, /a restart would undo it/);
    assert.equal(await reads("c"), false);
    assert.deepEqual(JSON.parse(await here.readText("/mesh/allowed.json")), []);
    for (const name of ["filler", "mesh/operations.new"]) Deno.removeSync(`${home}/${name}`);
    await until("it is saved", () => stored().members.length === 1);
  });
});
