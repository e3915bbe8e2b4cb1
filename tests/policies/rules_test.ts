import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { withdrawPolicy } from "../../cli/files/withdraw_policy.ts";
import { fill, meshOf, outcome, ruledNode, tempFolder } from "./ruled_node.ts";

const is = async (expected: string, request: Promise<unknown>) =>
  assert.equal(await outcome(request), expected);
const SECRET = { deny: "read", who: "eve", path: "/data/a/secret", reason: "not for eve" };

Deno.test("policies: a rule whose path passes through a symlink is refused, unless it covers the target too", async () => {
  await using node = await ruledNode();
  await fill(node.owner, "/data/v2/", "/data/v2/private/", "/data/v2/private/key");
  await node.owner.symlink("v2", "/data/current");
  const key = { who: "eve", may: "read", path: "/data/current/private/key" };
  async function ask(question: object) {
    await using query = await node.owner.open("/policies/query", O.RDWR);
    await query.write(0, new TextEncoder().encode(JSON.stringify(question)));
    return JSON.parse(new TextDecoder().decode(await query.readBytes(0, 8192))).answer;
  }
  const eve = await node.as("eve");
  for (
    const [path, corrected] of [
      ["/data/current/private", "/data/v2/private"],
      ["/*/cur*/private/*", "/data/v2/private/*"],
      ["/data/current", "/data/v2"],
      ["/data/*/private", undefined],
      [["/data/current/private", "/data/v2/private"], undefined],
    ] as const
  ) {
    const rules = [{ deny: "read", who: "eve", path }];
    const text = JSON.stringify({ rules });
    const { failures } = await ask({ test: [{ name: "p.yaml", label: "p", text, isAgreed: false }] });
    assert.equal(/add the path (\S+)/.exec(failures.join("\n"))?.[1], corrected);
    await is(corrected ? "EINVAL" : "ok", node.rule(...rules));
    if (corrected) continue;
    await is("EACCES", eve.readFile(key.path));
    assert.equal((await ask({ explain: key })).effect, "deny");
  }
});

Deno.test("policies: no rename or link gets round a rule", async () => {
  await using node = await ruledNode();
  await node.owner.setattr("/data", { mode: 0o777 });
  await fill(
    node.owner,
    "/data/a/",
    "/data/a/secret",
    "/data/a/fixed",
    "/data/b/",
    "/data/b/f",
    "/data/eves/",
  );
  await node.rule(
    SECRET,
    { deny: "write", who: "eve", path: ["/data/a/fixed", "/data/new/f", "/data/**/*.exe"] },
    { allow: "all", who: "eve", path: "/data/eves" },
  );
  const eve = await node.as("eve");
  await is("EACCES", eve.rename("/data/a/secret", "/data/a/open"));
  await is("EACCES", eve.link("/data/a/secret", "/data/a/open"));
  await is("EACCES", eve.rename("/data/a", "/data/c"));
  await is("EACCES", eve.rename("/data/b/f", "/data/a/fixed"));
  await is("EACCES", eve.rename("/data/b", "/data/new"));
  await is("EACCES", eve.setattr("/data/a/fixed", { size: 0 }));
  await is("EACCES", eve.open("/data/a/secret", O.RDWR));
  await is("EXDEV", eve.rename("/data/b/f", "/data/eves/f"));
  await is("ok", eve.rename("/data/b", "/data/c"));
});

Deno.test("policies: a deny holds for open files, follows moves, and outlasts an unmount", async () => {
  await using node = await ruledNode();
  await fill(node.owner, "/data/a/", "/data/a/secret");
  await node.owner.writeFile("/ctl", "bind /data/a /b");
  const eve = await node.as("eve");
  await using file = await eve.open("/b/secret");
  const read = () => file.read(0, new Uint8Array(4));
  await node.rule(SECRET);
  await is("EACCES", read());
  assert.match(await node.text("/log/errors"), /not for eve \(\/policies\/p.yaml:1:11\)/);
  await node.owner.rename("/data/a", "/data/z");
  await is("ok", read());
  await node.owner.rename("/data/z", "/data/a");
  await is("EACCES", read());
  await node.owner.writeFile("/ctl", "unmount /data\nunmount /b");
  await is("EACCES", read());
});

Deno.test("policies: a rule holds for what a moved folder held in a snapshot, and for outputs of recipes", async () => {
  await using node = await ruledNode("");
  const { owner } = node;
  await fill(owner, "/data/old/", "/data/old/secret", "/data/old/open");
  await owner.writeFile("/ctl", "snapshot create data s");
  await owner.remove("/data/old/secret");
  await owner.rename("/data/old", "/data/a");
  await owner.writeFile("/ctl", "snapshot create data t");
  await owner.writeFile("/data/a/secret.fn", "text: hello\npipe: head\n");
  await owner.writeFile("/data/copy.fn", "from: a/secret\npipe: head\n");
  await node.rule(SECRET);
  const eve = await node.as("eve");
  await is("ok", eve.readFile("/snap/data/s/old/open"));
  for (const path of ["/snap/data/s/old/secret", "/data/a/secret", "/data/copy", "/x/head/data/a/secret"]) {
    await is("EACCES", eve.readFile(path));
  }
});

Deno.test("policies: a rule holds through a second mount of a host folder", async () => {
  using folder = tempFolder();
  Deno.mkdirSync(`${folder.path}/a`);
  Deno.chmodSync(`${folder.path}/a`, 0o755);
  await using node = await ruledNode(
    `mounts: [{ at: /data, host: ${folder.path} }, { at: /b, host: ${folder.path}/a }]`,
  );
  await fill(node.owner, "/b/secret", "/b/open");
  await node.rule(SECRET);
  const eve = await node.as("eve");
  await is("ok", eve.readFile("/b/open"));
  await is("EACCES", eve.readFile("/b/secret"));
  await node.owner.setattr("/data", { mode: 0o755 });
  await node.rule({ ...SECRET, path: "/b/open" });
  await is("ok", eve.readFile("/data/a/secret"));
  await is("EACCES", eve.readFile("/data/a/open"));
});

Deno.test("policies: an allow passes over permission bits, and makes nobody the owner", async () => {
  await using node = await ruledNode("mounts: [{ at: /data, mem: {} }, { at: /n/desk, mem: {} }]");
  for (const path of ["/data/f", "/n/desk/f"]) await node.owner.writeFile(path, "x", 0o600);
  await node.rule({ allow: "all", who: ["everyone", "ann"], path: "/" });
  const eve = await node.as("eve");
  await is("ok", eve.writeFile("/data/f", "y"));
  await is("EACCES", (await node.as("none")).writeFile("/data/f", "y"));
  await is("EPERM", eve.setattr("/data/f", { mode: 0o4755 }));
  await is("EPERM", eve.setattr("/data/f", { uid: "uid:7003" }));
  await is("EACCES", eve.readFile("/n/desk/f"));
  await is("ok", (await node.as("ann")).readFile("/n/desk/f"));
  await is("EACCES", eve.readFile("/log/audit"));
  for (const path of ["/policies/p.yaml", "/quota/users/eve/bytes", "/translators/m"]) {
    await is("EACCES", eve.writeFile(path, "1"));
  }
  for (
    const line of [
      "volume create v",
      "bind /policies /data/p",
      "bind /data /",
      "bind /data/../policies /p",
      "unmount /log",
    ]
  ) {
    await is("EACCES", eve.writeFile("/ctl", line));
  }
});

Deno.test("policies: bind and attach", async () => {
  await using node = await ruledNode();
  await fill(node.owner, "/data/a/", "/data/b/");
  await node.rule(
    { allow: "bind", who: "ann", path: ["/data/a", "/anns"] },
    { deny: "attach", who: "eve", path: "/" },
  );
  const ann = await node.as("ann");
  await is("EACCES", ann.writeFile("/ctl", "bind /data/b /anns/b"));
  await is("ok", ann.writeFile("/ctl", "bind /data/a /anns/a\nunmount /anns/a"));
  await is("EACCES", (await node.as("another-user")).writeFile("/ctl", "bind /data/a /anns/a"));
  await is("EACCES", node.as("eve"));
  await is("EACCES", node.as("eve", "/data/a"));
});

Deno.test("policies: agreed rules govern other nodes only, and sync is decided for a whole volume", async () => {
  await using node = await ruledNode("");
  const { policies } = node;
  const agree = (...rules: object[]) => policies.setAgreed(new Map([["m.yaml", JSON.stringify({ rules })]]));
  await fill(node.owner, "/data/f");
  policies.setMesh(meshOf({ beta: "reader" }, { data: { beta: "read" } }));
  await agree(
    { deny: "all", who: "everyone", path: "/data/f" },
    { allow: "all", who: "node:beta", path: "/" },
  );
  const beta = await node.as("node:beta");
  await is("EACCES", beta.readFile("/data/f"));
  await is("ENOENT", beta.readFile("/status"));
  await is("ok", (await node.as("eve")).readFile("/data/f"));
  assert.ok(policies.maySync("beta", "data"));
  assert.match(await node.text("/log/errors"), /do not reach a member's own replica: sync on \/data decides/);
  await agree({ deny: "sync", who: "role:reader", path: "/data" });
  assert.ok(!policies.maySync("beta", "data"));
  policies.setMesh(meshOf({ beta: "member" }, { data: { beta: "write" } }));
  assert.ok(policies.maySync("beta", "data"));
});

Deno.test("/policies: the old file stays in force, however a bad one is written, and after a restart", async () => {
  using home = tempFolder();
  const path = "/policies/p.yaml";
  {
    await using node = await ruledNode(undefined, home.path);
    const { owner } = node;
    await node.rule({ deny: "attach", who: "eve", path: "/" });
    const good = await node.text(path);
    await is("EINVAL", owner.writeFile(path, "rules:\n  - deny: fly\n"));
    assert.match(await node.text("/log/errors"), /p.yaml:2:11/);
    await assert.rejects(owner.writeFile(path, "#".repeat(300_000)));
    await owner.writeFile("/policies/.new", "rules: 1");
    await is("EINVAL", owner.rename("/policies/.new", path));
    await is("EPERM", owner.rename(path, `${path}~`));
    assert.equal(await node.text(path), good);

    await owner.writeFile("/policies/e.yaml", "expect: [{ who: eve, may: attach, path: /, is: deny }]");
    await is("EINVAL", node.rule());
    await is("EINVAL", owner.remove(path));
    await owner.remove("/policies/e.yaml");
    await owner.writeFile(path, "");
    await is("EACCES", node.as("eve"));
    // This file is never closed by its client.
    await (await owner.open(path, O.WRONLY)).write(0, new TextEncoder().encode("rules:\n"));
  }
  {
    await using node = await ruledNode(undefined, home.path);
    await is("EACCES", node.as("eve"));
    await node.owner.rename(path, "/policies/q.yaml");
    await withdrawPolicy(node.owner, "/policies/q.yaml");
    await node.owner.remove("/policies/q.yaml");
    await is("ok", node.as("eve"));
  }
  Deno.writeTextFileSync(`${home.path}/policies.d/p.yaml`, "rulez: []");
  await assert.rejects(ruledNode(undefined, home.path), /p.yaml:1:1.*did you mean rules/);
});

Deno.test("/policies: a rule that contradicts another, matches nothing or locks everyone out is warned of", async () => {
  await using node = await ruledNode();
  await node.rule({ deny: "all", who: "everyone", path: "/" }, { allow: "read", who: "evee", path: "/dta" });
  const log = await node.text("/log/errors");
  for (
    const words of [
      "locks everyone but the owner out",
      "since deny wins",
      "/dta matches nothing",
      "a user evee",
    ]
  ) {
    assert.ok(log.includes(words), words);
  }
});

Deno.test("what lux9.yaml mounts at /policies or /quota stays there", async () => {
  await using node = await ruledNode("mounts: [{ at: /policies, mem: {} }, { at: /quota/old, mem: {} }]");
  await fill(node.owner, "/policies/insurance.yaml", "/quota/old/f");
  await is("ENOENT", node.owner.stat("/quota/users"));
});
