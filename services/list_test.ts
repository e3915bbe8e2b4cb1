import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { Tree as Client } from "../9p/mod.ts";
import { search } from "../faces/client/files/listing.ts";
import { Policy, Zone } from "../policies/mod.ts";
import { freePort } from "../tools/test/free_port.ts";
import { parseConfig } from "../node/config/mod.ts";
import { liveNode } from "./testing/live_node.ts";
import { RunningServices } from "../node/service/running_services.ts";
import { declareService, type Server, type ServiceContext } from "../node/service/declaration.ts";
import { declaredBy } from "../node/service/declared.ts";
import { DECLARED, SERVICE_KEYS, SERVICES } from "./declared.ts";

Deno.test("services start after their needs, and all apply and stop although one fails", async () => {
  const calls: string[] = [];
  const service = (name: string, needs = {}) =>
    declareService({
      name,
      needs,
      start() {
        const call = (verb: string) => () => {
          calls.push(`${verb} ${name}`);
          if (name === "b") throw new Error("b fails");
        };
        calls.push(`start ${name}`);
        return { apply: call("apply"), stop: call("stop") };
      },
    });
  const b = service("b", { a: service("a") });
  const services = new RunningServices([service("c", { b }), b], parseConfig(""), {} as Server);
  await services.start({} as ServiceContext);
  await assert.rejects(services.apply(parseConfig("")), /b fails/);
  await assert.rejects(services.stop(), /b fails/);
  assert.equal(calls.join(), "start a,start b,start c,apply a,apply b,apply c,stop c,stop b,stop a");
});

Deno.test("every key of lux9.yaml belongs to exactly one service", () => {
  assert.deepEqual(
    SERVICES.flatMap(({ keys }) => Object.keys(keys ?? {})).sort(),
    Object.keys(SERVICE_KEYS).sort(),
  );
});

Deno.test("every top-level name is declared, and policies, translators, exports and search follow that", async () => {
  await using node = await liveNode();
  const declared = DECLARED.paths;
  for await (const { name } of node.client.list("/")) {
    assert.ok(declared.has(name), `/${name} is not declared`);
  }
  const zone = (name: string, policy = node.tree.policies.policy) => policy.at([[name]]).zone;
  const isComputable = (name: string) => node.client.stat(`/x/wc/${name}`).then(() => true, () => false);
  for (const [name, { kind, openTo = [] }] of declared) {
    assert.equal(zone(name) === Zone.FILES, kind === "stored" || name === "x" || name === "srv", name);
    // An agreed text must not be accepted for a right that the node then withholds from files.
    if (kind === "stored") assert.equal(zone(name, new Policy([])), Zone.FILES, name);
    if (await node.client.stat(`/${name}`).catch(() => undefined)) {
      // Computed files are inputs too, although no grant and no search leads to /x.
      assert.equal(await isComputable(name), openTo.includes("translators") || name === "x", name);
    }
    const exporting = async () => await node.plan(`export: [{path: /${name}, to: [beta]}]`);
    if (openTo.includes("peers")) await exporting();
    else await assert.rejects(exporting, /lux9.yaml:1:17: .*is not for other nodes/, name);
  }
  assert.deepEqual((await search(node.client, "/", "generations", 10)).entries, []);

  // Releases had no /configuration, so it may be the user's.
  await node.apply("mounts: [{at: /configuration, host: a}]\nexport: [{path: /configuration, to: [beta]}]");
  assert.deepEqual([zone("configuration"), await isComputable("configuration")], [Zone.FILES, true]);
  assert.equal((await search(node.client, "/", "only-a", 10)).entries[0].path, "/configuration/only-a");
  await node.apply("");
  assert.deepEqual([zone("configuration"), await isComputable("configuration")], [Zone.CONTROL, false]);
});

Deno.test("the listeners start last, so that clients find the whole tree", () => {
  const { declarations } = new RunningServices(SERVICES, parseConfig(""), {} as Server);
  assert.deepEqual(declarations.slice(-2).map(({ name }) => name), ["listeners", "http"]);
});

Deno.test("two services cannot declare one name", () => {
  assert.throws(() => declaredBy([...SERVICES, { paths: { log: {} } }]), /Two services declare the path log/);
});

Deno.test("every name in a used home, or in the manual's list, is declared and cannot be granted", async () => {
  await using node = await liveNode("servers: {kv: {builtin: kv, at: /kv}}");
  await node.write("/data/file", "text");
  await node.write("/agreed/file", "text");
  await Array.fromAsync(node.client.list("/kv"));
  await node.write("/policies/none.yaml", "rules: []");
  await node.read("/x/wc/data/file");
  const used = readdirSync(node.home).filter((name) => !/^[abc]$/.test(name));
  const manual = Deno.readTextFileSync(new URL("../docs/how-to/deployment.md", import.meta.url));
  const cells = /(^\|.*\n)+/m.exec(manual)![0].split("\n").map((row) => row.split("|")[1] ?? "").join();
  const listed = Array.from(cells.matchAll(/`([^`/]+)[^`]*`/g), ([, name]) => name);
  assert.ok(used.length > 8 && listed.length > 10);
  assert.deepEqual([...used, ...listed].filter((name) => !DECLARED.home.includes(name)), ["data"]);

  const granting = (name: string) => node.plan(`servers: {other: {builtin: kv, grants: {read: [${name}]}}}`);
  await granting("a");
  for (const name of DECLARED.home) {
    if (!existsSync(`${node.home}/${name}`)) Deno.mkdirSync(`${node.home}/${name}`);
    await assert.rejects(granting(name), /node's own files/, name);
  }
});

Deno.test("a lux9.yaml that a release accepted starts, and its mounts win over new names", async () => {
  await using node = await liveNode(`
mounts: [{at: /proc, host: a}, {at: /configuration/b, host: b}, {at: /dag, host: c}]
export: [{path: /policies, to: [beta]}, {path: /agreed, to: [beta]}, {path: /proc, to: [beta]}]`);
  for (const path of ["/proc/name", "/configuration/b/name", "/dag/name"]) {
    await node.client.stat(`/x/wc${path}`);
  }
  assert.throws(() => node.parse("export: [{path: /log, to: [beta]}]"), /is not for other nodes/);
});

Deno.test("listeners, users, groups, exports and audit change while clients stay attached", async () => {
  const port = freePort();
  const httpPort = freePort();
  const tcp = `tcp!127.0.0.1!${port}`;
  const team = `
listen: ["${tcp},users=trust"]
mounts: [{at: /m, mem: {}}]
groups: {team: 5001}
`;
  await using node = await liveNode();
  {
    using _taken = Deno.listen({ hostname: "127.0.0.1", port });
    await assert.rejects(node.plan(team), /lux9.yaml:2:10: .*in use/);
    await assert.rejects(node.plan(`http: ["${port}"]`), /lux9.yaml:1:8: .*in use/);
  }
  await node.apply(`${team}users: {test-ann: {uid: 4001, groups: [team]}}`);
  await node.write("/m/file", "for the team");
  await node.client.setattr("/m/file", { mode: 0o640, gid: "gid:5001" });
  await using ann = await Client.dial(tcp, { uname: "test-ann", nUname: 4001 });
  await ann.readFile("/m/file");
  await node.apply(`${team}users: {test-ann: {uid: 4001}}`);
  await assert.rejects(ann.readFile("/m/file"), /denied/i);

  const renamed = `${team}users: {somebody-else: {uid: ${Deno.uid()}}}`;
  await node.apply(renamed);
  assert.deepEqual((await node.plan(renamed)).map(({ needsRestart }) => needsRestart), [true, true]);

  const socket = `${node.home}/more`;
  const last = `listen: ["${tcp}", "unix!${socket}"]\nhttp: ["${httpPort}"]\naudit: {owner: false}
export: [{path: /data, to: [beta], write: true}]`;
  await node.apply(last);
  assert.deepEqual(await node.plan(last), []);
  // The listener that trusted her is gone, and her connection with it.
  while (await ann.stat("/").then(() => true, () => false));
  await (await fetch(`http://127.0.0.1:${httpPort}/`, { headers: { connection: "close" } })).body?.cancel();
  assert.ok(existsSync(socket));
  await node.apply("");
  assert.ok(!existsSync(socket));
  for (const one of [port, httpPort]) {
    await assert.rejects(Deno.connect({ port: one }), Deno.errors.ConnectionRefused);
  }
});
