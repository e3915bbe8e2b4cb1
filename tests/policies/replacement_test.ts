/** A policy that is removed and written anew, as `mv` from another file system does it. */
import assert from "node:assert/strict";
import { O, Tree } from "../../9p/mod.ts";
import { withdrawPolicy } from "../../cli/files/withdraw_policy.ts";
import { eventually } from "../support/slowness.ts";
import { fill, outcome, ruledNode, tempFolder } from "./ruled_node.ts";

const PATH = "/policies/p.yaml";
const RULES = JSON.stringify({
  rules: [
    { deny: "read", who: ["eve", "node:beta"], path: "/data/secret" },
    { allow: "read", who: "eve", path: "/data/own" },
  ],
});
const TYPO = "rules: [{deny: wrte, who: eve, path: /data}]";
const MEM = "mounts: [{ at: /data, mem: {} }]";

const reads = (tree: Tree, ...names: string[]) =>
  Promise.all(names.map((name) => outcome(tree.readFile(`/data/${name}`))));
const keptNames = (tree: Tree) => Array.fromAsync(tree.list("/x/@refused"), ({ name }) => name);

Deno.test("a removed policy: allow rules end at once, deny rules later, and a refusal brings both back", async () => {
  await using node = await ruledNode();
  const { owner } = node;
  const eve = await node.as("eve");
  await fill(owner, "/data/secret");
  await owner.writeFile("/data/own", "text", 0o600);
  await owner.writeFile(PATH, RULES);
  await owner.remove(PATH);
  assert.deepEqual(await reads(eve, "secret", "own"), ["EACCES", "EACCES"]);
  await assert.rejects(owner.writeFile(PATH, TYPO), { code: "EINVAL" });
  assert.equal(await node.text(PATH), RULES);
  assert.deepEqual(await reads(eve, "secret", "own"), ["EACCES", "ok"]);

  const [{ file, path }] = JSON.parse(await node.text("/status.json")).refusedSaves;
  assert.deepEqual([file, await node.text(path)], [PATH, TYPO]);
  for (const other of [eve, await node.as("node:beta")]) {
    assert.equal(await outcome(other.readFile(path)), "ENOENT");
    assert.deepEqual(await keptNames(other), []);
  }
  assert.doesNotMatch(await eve.readText("/status.json"), /refused/);
  await owner.remove(path);
  assert.doesNotMatch(await node.text("/status.json"), /refused/);

  await owner.remove(PATH);
  await owner.writeFile(
    "/policies/e.yaml",
    "expect: [{ who: eve, may: read, path: /data/secret, is: allow }]",
  );
  assert.deepEqual(await reads(eve, "secret"), ["EACCES"]);
  await eventually(async () => (await reads(eve, "secret"))[0] === "ok");
  await assert.rejects(owner.writeFile(PATH, TYPO), { code: "EINVAL" });
  assert.equal(await outcome(owner.stat(PATH)), "ENOENT");
});

for (const path of [PATH, "/agreed/policies/p.yaml"]) {
  Deno.test(`${path}: a valid replacement and lux9 rm end the denials at once, and an empty file does not`, async () => {
    await using node = await ruledNode();
    const { owner } = node;
    const beta = await node.as("node:beta");
    await fill(owner, "/data/secret");
    await owner.writeFile(path, RULES);
    await owner.remove(path);
    await (await owner.create(path, 0o600, O.WRONLY)).close();
    assert.deepEqual(await reads(beta, "secret"), ["EACCES"]);
    await owner.writeFile(path, "rules: []");
    assert.deepEqual(await reads(beta, "secret"), ["ok"]);

    await owner.writeFile(path, RULES);
    await withdrawPolicy(owner, path);
    await owner.remove(path);
    assert.deepEqual(await reads(beta, "secret"), ["ok"]);
    await assert.rejects(owner.writeFile(path, TYPO), { code: "EINVAL" });
    assert.equal(await outcome(owner.stat(path)), "ENOENT");
  });
}

Deno.test("a restart keeps the denials of a removed policy and the report of a refusal, and undoes half a replacement", async () => {
  using home = tempFolder();
  using crashed = tempFolder();
  {
    await using node = await ruledNode(MEM, home.path);
    await assert.rejects(node.owner.writeFile("/policies/bad.yaml", TYPO));
    await node.owner.writeFile(PATH, RULES);
    await node.owner.remove(PATH);
    {
      await using _half = await node.owner.create(PATH, 0o600, O.WRONLY);
      await new Deno.Command("cp", { args: ["-a", `${home.path}/policies.d`, crashed.path] }).output();
    }
    await node.owner.remove(PATH);
  }
  {
    await using node = await ruledNode(MEM, home.path);
    await fill(node.owner, "/data/secret");
    assert.deepEqual(await reads(await node.as("eve"), "secret"), ["EACCES"]);
    assert.equal(await outcome(node.owner.stat(PATH)), "ENOENT");
    assert.match(await node.text("/status.json"), /bad\.yaml/);
  }
  await using node = await ruledNode(MEM, crashed.path);
  assert.equal(await node.text(PATH), RULES);
});

for (const path of [PATH, "/agreed/policies/p.yaml"]) {
  Deno.test(`${path} stays when vim removes it after a refusal, since 9pfuse does not let vim restore it`, async () => {
    await using node = await ruledNode();
    await node.owner.writeFile(path, RULES);
    await using ninepfuse = await Tree.dial(node.address, { uname: "0", dialects: ["9P2000"], msize: 8192 });
    await ninepfuse.remove(path);
    const file = await ninepfuse.create(path, 0o600, O.WRONLY);
    await file.write(0, new TextEncoder().encode(TYPO));
    await assert.rejects(file.fsync(), { code: "EINVAL" });
    await outcome(file.close());
    assert.equal(await outcome(ninepfuse.remove(path)), "EBUSY");
    assert.equal(await node.text(path), RULES);
    assert.equal(await outcome(ninepfuse.remove(path)), "ok");
  });
}

Deno.test("a start takes over what release 0.5 may have left: half a replacement, and an empty policy", async () => {
  using home = tempFolder();
  Deno.mkdirSync(`${home.path}/policies.d/replaced`, { recursive: true });
  Deno.writeTextFileSync(`${home.path}/policies.d/replaced/p.yaml`, RULES);
  Deno.writeTextFileSync(`${home.path}/policies.d/empty.yaml`, "");
  await using node = await ruledNode(MEM, home.path);
  assert.equal(await node.text(PATH), RULES);
  assert.match(await node.text("/status.json"), /empty\.yaml is empty, so it has no rules/);
  await node.owner.remove("/policies/empty.yaml");
  assert.doesNotMatch(await node.text("/status.json"), /refused/);
});
