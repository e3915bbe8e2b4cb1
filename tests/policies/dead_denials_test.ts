/** A deny rule that cannot work is refused when it is saved, and fails the node's check if it is stored already. */
import assert from "node:assert/strict";
import { guestRole } from "../../policies/mod.ts";
import { unsentStages } from "../../services/overview/outcomes.ts";
import { meshOf, ruledNode, tempFolder } from "./ruled_node.ts";

const MESH = meshOf(
  { alpha: "admin", beta: "member", gamma: "reader", delta: "member" },
  { data: { beta: "write", gamma: "read" } },
  ["retired"],
);

/** The reason for which the text is refused, by `policy test` and by the save alike. */
async function refusalOf(node, text, folder = "/policies") {
  await using query = await node.owner.open("/policies/query", 2);
  const draft = { name: "p.yaml", label: "p", text, isAgreed: folder !== "/policies" };
  await query.write(0, new TextEncoder().encode(JSON.stringify({ test: [draft] })));
  const { failures } = JSON.parse(new TextDecoder().decode(await query.readBytes(0, 65_536))).answer;
  const isSaved = await node.owner.writeFile(`${folder}/p.yaml`, text).then(() => true, () => false);
  assert.equal(isSaved, failures.length === 0, `${text}: ${failures}`);
  return failures.join("\n");
}

const deny = (actions, who, path, more = "") =>
  `rules: [{deny: ${actions}, who: ${who}, path: "${path}"${more}}]`;

Deno.test("a denial that cannot work is refused with its correction, and no other", async () => {
  await using node = await ruledNode("mounts: [{ at: /own, mem: {} }]");
  node.policies.setMesh(MESH);
  await node.owner.mkdir("/own/v2");
  await node.owner.writeFile("/own/note", "");
  await node.owner.symlink("v2", "/own/current");
  await node.owner.symlink("note", "/own/latest");
  const cases = [
    [deny("all", "beta", "/own/v2"), /beta is a node: write node:beta/],
    [deny("all", "node:betta", "/own/v2"), /no node betta: its nodes are alpha, beta.*# later: node:betta/],
    [deny("all", "[eve, evee]", "/own/v2"), /has a user evee/],
    [deny("all", "group:stuff", "/own/v2"), /has a group stuff/],
    [deny("all", "srv:weather", "/own/v2"), /has no server weather/],
    [deny("all", "node:retired", "/own/v2")],
    [`# later: node:pi, carol\r\n${deny("all", "[node:pi, carol]", "/own/v2")}`],
    [`${deny("all", "[node:pi, carol]", "/own/v2")} # later: carol`, /no node pi/],
    [deny("all", "everyone", "/own/v2", ", except: carol")],
    ["rules: [{allow: read, who: carol, path: /own}]"],

    [deny("read", "eve", "/own/current/private"), /add the path \/own\/v2\/private/],
    [deny("[create, remove]", "eve", "/own/current")],
    [deny("read", "eve", "/own/*/private")],

    [deny("read", "node:beta", "/data/private"), /beta can get round it .* deny sync on \/data/],
    [deny("read", "node:*", "/**/.env"), /beta, gamma can get round it/],
    [deny("read", "role:reader", "/"), /gamma can get round it/],
    [deny("write", "node:beta", "/data"), /lux9 share data --read-only/],
    [deny("write", "node:gamma", "/data")],
    [deny("read", "node:delta", "/data/private")],
    [deny("all", "node:beta", "/data"), /beta can get round it .* in \/agreed\/policies/],
    [deny("all", "[node:beta, node:gamma]", "/data")],
    [deny("sync", "node:beta", "/data")],
    [deny("compute", "node:beta", "/data")],
    [deny("read", "everyone", "/data/private")],
  ];
  for (const [text, refusal = /^$/] of cases) assert.match(await refusalOf(node, text), refusal, text);
});

Deno.test("a denial for a role covers the guests that were invited with it, and an exception does not", async () => {
  await using node = await ruledNode("mounts: [{ at: /own, mem: {} }]");
  node.policies.setMesh(meshOf({ alpha: "admin", aunt: guestRole("reader") }, { data: { aunt: "read" } }));
  assert.match(await refusalOf(node, deny("read", "role:reader", "/data/private")), /aunt can get round it/);
  for (
    const [who, except, maySync] of [
      ["role:reader", undefined, false],
      ["role:member", undefined, true],
      ["everyone", "role:reader", false],
    ]
  ) {
    await node.rule({ deny: "sync", who, except, path: "/data" });
    assert.equal(node.policies.maySync("aunt", "data"), maySync, who);
  }
});

Deno.test("an agreed policy is checked before it is submitted", async () => {
  await using node = await ruledNode();
  await node.owner.mkdir("/agreed/policies").catch(() => {});
  const refusal = (who) => refusalOf(node, deny("read", who, "/data/x"), "/agreed/policies");
  assert.match(await refusal("beta"), /write node:beta/);
  assert.match(await refusal("node:betta"), /no node betta/);
  assert.equal(node.policies.agreed.size, 0);
  assert.equal(await refusal("node:beta"), "");
});

Deno.test("a stored policy with such a denial stays in force, and fails the check until it is mended", async () => {
  using home = tempFolder();
  Deno.mkdirSync(`${home.path}/policies.d`);
  Deno.writeTextFileSync(`${home.path}/policies.d/p.yaml`, deny("read", "[eve, beta]", "/data/f"));
  await using node = await ruledNode(undefined, home.path);
  const problems = async () =>
    JSON.parse(await node.text("/overview.json")).lines.filter(({ name, level }) =>
      name === "/policies/p.yaml" && level === "attention"
    );
  await node.owner.writeFile("/data/f", "secret");
  await assert.rejects((await node.as("eve")).readFile("/data/f"));
  assert.match((await problems())[0].text, /protects nothing: \/policies\/p.yaml:1:9: beta is a node/);
  assert.deepEqual(unsentStages({ lines: await problems() }, { done: new Set(), failed: new Set() }), []);
  await node.rule({ deny: "read", who: ["eve", "node:beta"], path: "/data/f" });
  assert.deepEqual(await problems(), []);
});

Deno.test("a denial of sync holds against other replicas if it is agreed", async () => {
  await using node = await ruledNode();
  await node.owner.mkdir("/agreed/policies").catch(() => {});
  node.policies.setMesh(MESH);
  assert.equal(await refusalOf(node, deny("all", "node:beta", "/data"), "/agreed/policies"), "");
});
