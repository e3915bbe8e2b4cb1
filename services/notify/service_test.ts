import assert from "node:assert/strict";
import { type Scope, Tree } from "../../9p/mod.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { eventually } from "../../tests/support/slowness.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { type LiveNode, liveNode } from "../testing/live_node.ts";
import { Notifier } from "./notifier.ts";

function byToken({ home }: LiveNode, scopes?: Scope[]): Promise<Tree> {
  return Tree.dial({ net: "unix", path: socketOf(home) }, { uname: delegatedUname({ scopes }) });
}

function apply(tree: Tree, yaml: string): Promise<unknown> {
  return tree.writeFile("/configuration/ctl", `apply bytes=${yaml.length}\n${yaml}`);
}

Deno.test("no token sets, removes, tests or reads notify:, and its secrets are in no report", async () => {
  await using node = await liveNode();
  await using token = await byToken(node);
  const url = `http://ann:SECRET@127.0.0.1:${freePort()}/SECRET?key=SECRET`;
  const yaml = `notify: {url: "${url}", command: "echo no mailer >&2; exit 3 # SECRET"}`;
  const denied = (attempt: Promise<unknown>) => assert.rejects(attempt, /denied|Only the node's owner/i);
  await denied(apply(token, yaml));
  assert.deepEqual((await node.plan(yaml)).map(({ text }) => text), ["add the command", "add the url"]);
  await apply(node.client, yaml);
  const { generation } = await node.json("/configuration/status.json");
  await denied(apply(token, "{}"));
  await denied(token.writeFile("/configuration/ctl", "rollback\n"));
  await denied(token.readText("/configuration/running.yaml"));
  await denied(ask(token, ["test"], "/notify.ctl"));
  assert.deepEqual(JSON.parse(await ask(node.client, ["test"], "/notify.ctl")), [
    { key: "command", error: "The command ended with exit code 3: no mailer" },
    { key: "url", error: "The server cannot be reached: connection refused" },
  ]);
  for (
    const wrong of [
      `notify: "${url}"`,
      "notify: {url: example/SECRET}",
      `notify: {url: ["${url}"]}`,
      `notify: {url: "${url}}`,
    ]
  ) {
    await assert.rejects(apply(node.client, wrong));
  }
  for (const path of ["/log/errors", "/log/audit", "/status", "/configuration/generations"]) {
    assert.doesNotMatch(await node.read(path), /SECRET/, path);
  }
  await apply(node.client, "{}");
  await denied(token.readText(`/configuration/texts/${generation}.yaml`));
  await apply(token, "audit: {owner: false}");
});

Deno.test("a token reads /metrics and /overview.json only by a scope that names them", async () => {
  await using node = await liveNode();
  await using wide = await byToken(node, [{ path: "/", write: false }]);
  for (const path of ["/metrics", "/overview.json"]) {
    await using monitor = await byToken(node, [{ path, write: false }]);
    assert.match(await monitor.readText(path), /lux9_disk_free_bytes \d|"verdict"/);
    await assert.rejects(wide.readText(path), /denied|owner/i);
  }
});

Deno.test("a user's own /metrics and /healthz are served, however they are mounted", async () => {
  await using node = await liveNode();
  await node.apply("mounts: [{at: /metrics, host: a, order: after}, {at: /healthz, host: b}]");
  assert.deepEqual([await node.read("/metrics/name"), await node.read("/healthz/name")], ["a", "b"]);
  await node.apply("mounts: [{at: /metrics/below, host: a}]");
  assert.equal(await node.read("/metrics/below/name"), "a");
  await Deno.writeTextFile(`${node.home}/c/metrics`, "mine");
  await node.apply("mounts: [{at: /, host: c, order: after}]");
  assert.equal(await node.read("/metrics"), "mine");
  assert.match((await node.json("/status.json")).metrics, /not served/);
  await node.apply("");
  assert.match(await node.read("/metrics"), /lux9_problems/);
});

Deno.test("a channel that works hears of more problems at once than a broken one keeps", async () => {
  await using stack = new AsyncDisposableStack();
  const home = await Deno.makeTempDir({ prefix: "lux9-notify-" });
  stack.defer(() => Deno.remove(home, { recursive: true }));
  await Deno.writeTextFile(`${home}/heard`, "");
  const heard = () => Deno.readTextFile(`${home}/heard`);
  const present = Array.from({ length: 201 }, (_, i) => ({ id: `${i}`, text: `${i}`, isWarning: false }));
  const problems = () => Promise.resolve({ present, hasEnded: () => false });
  const notifier = new Notifier(
    { home, problems, nodeName: () => "nas", log: console.log },
    { command: "cat >> heard", afterSeconds: 0 },
  );
  stack.defer(() => notifier.stop());
  notifier.start();
  await eventually(async () => (await heard()).includes("Problem: 200"), "the last problem arrives");
  assert.equal((await heard()).match(/Problem/g)!.length, present.length);
});
