/** The verdicts of a mesh's nodes, as each role gets them. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { FrameStream } from "../../mesh/runtime/mod.ts";
import { lockHome } from "../../node/home/lock.ts";
import { socketOf } from "../../node/home/mod.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { mesh } from "../../services/mesh/service.ts";
import type { NodeVerdict } from "../../services/overview/mod.ts";
import { type LiveNode, liveNode } from "../../services/testing/live_node.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";

const ON_LOOPBACK = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';
const WAIT_MS = 60_000;

Deno.test("the verdicts of a mesh", async (t) => {
  await using stack = new AsyncDisposableStack();
  const on = (node: LiveNode, ...words: string[]) => ok(...words, "--home", node.home);
  const check = (node: LiveNode) => lux9("mesh", "status", "--check", "--home", node.home);
  async function start(name: string, invitation?: string, yaml = ""): Promise<LiveNode> {
    const node = stack.use(await liveNode(ON_LOOPBACK + yaml));
    const lock = lockHome(node.home, "")!;
    stack.defer(() => lock.release());
    await on(node, ...invitation ? ["join", invitation.trim()] : ["mesh", "init", "lab"], "--name", name);
    // A node in this process has no lux9.yaml, which counts as an edit.
    await node.write("/advice", "mute unapplied-edits\n");
    return node;
  }
  const verdictsOn = async (node: LiveNode): Promise<NodeVerdict[]> => (await node.json("/fleet.json")).nodes;
  const sees = (node: LiveNode, name: string, level: string) =>
    until(
      `${name} is ${level}`,
      async () => (await verdictsOn(node)).some((one) => one.name === name && one.level === level),
      WAIT_MS,
    );
  async function onTheWire(from: LiveNode, to: string): Promise<string> {
    const stream = new FrameStream(await from.tree.services.get(mesh).dial(to, "report"), 1e6);
    const frames = await Array.fromAsync(stream).finally(() => stream.close());
    return frames.map(({ payload }) => new TextDecoder().decode(payload)).join("");
  }
  const admin = await start("admin", undefined, 'notify: {command: "cat >> mailbox", afterSeconds: 1}');
  const mailHas = (text: RegExp) =>
    until(
      `the mail has ${text}`,
      () => existsSync(`${admin.home}/mailbox`) && text.test(Deno.readTextFileSync(`${admin.home}/mailbox`)),
      WAIT_MS,
    );
  const pi = await start("pi", await on(admin, "invite"));
  const laptop = await start("laptop", await on(admin, "invite"));

  await t.step("a healthy mesh passes", async () => {
    for (const name of ["pi", "laptop"]) await sees(admin, name, "ok");
    assert.match(await on(admin, "mesh", "status", "--check"), /^ {2}pi +ok +test +\d+ s ago/m);
  });

  await t.step("an admin gets a problem's text in the command, the metrics and a notification", async () => {
    await pi.write("/data/plan", "one copy");
    await sees(admin, "pi", "attention");
    const { code, out, err } = await check(admin);
    assert.deepEqual([code, err], [1, "lux9: pi needs attention\n"]);
    assert.match(out, /^! pi +needs attention .*backup data: not backed up/m);
    assert.match(await on(admin, "mesh", "status"), /^! pi .*not backed up/m);
    assert.match(
      await admin.read("/metrics"),
      /^lux9_mesh_peer_problem\{peer="pi",id="only-copy:data"\} 1$/m,
    );
    await mailHas(/^Problem: pi: backup data: not backed up.*\nNext step: lux9 status --short # on pi$/m);
    await on(admin, "status", "--check");
  });

  await t.step("another member gets only the level, also on the wire", async () => {
    await sees(laptop, "pi", "attention");
    assert.equal(await onTheWire(laptop, "pi"), '{"level":"attention"}');
    assert.match(await onTheWire(admin, "pi"), /not backed up/);
    assert.equal((await check(laptop)).code, 1);
    assert.doesNotMatch(await laptop.read("/metrics"), /peer_problem|peer_verdict/);
  });

  await t.step("only the owner reads the verdicts", async () => {
    for (const grant of [{ user: "nobody" }, { scopes: [{ path: "/", write: true }] }]) {
      await using other = await Tree.dial(`unix!${socketOf(admin.home)}`, { uname: delegatedUname(grant) });
      await assert.rejects(other.readFile("/fleet.json"), { code: "EACCES" });
    }
  });

  await t.step("a finding that is muted on its node ends on the admin", async () => {
    await on(pi, "advise", "--mute", "only-copy");
    await sees(admin, "pi", "ok");
    await mailHas(/^Resolved: pi: backup data/m);
    assert.doesNotMatch(await admin.read("/metrics"), /peer_problem\{/);
  });

  await t.step("a guest gets no report, and gives none", async () => {
    await on(pi, "share", "data");
    await until(
      "the admin knows the share",
      async () => (await admin.json("/mesh/status.json")).volumes.length > 0,
      WAIT_MS,
    );
    const guest = await start("guest", await on(admin, "invite", "--only", "data", "--with-history"));
    assert.equal(await onTheWire(guest, "admin"), "");
    assert.equal(await onTheWire(admin, "guest"), "");
    assert.deepEqual((await verdictsOn(guest)).map(({ name }) => name), ["guest"]);
    assert.deepEqual((await verdictsOn(admin)).map(({ name }) => name).sort(), ["admin", "laptop", "pi"]);
  });

  await t.step("a new admin learns which hosts are deployed", async () => {
    await admin.write("/mesh/ctl", "deployed pi\n");
    await on(admin, "mesh", "role", "laptop", "admin");
    const { key } = await pi.json("/mesh/status.json");
    await until("the laptop knows", async () => {
      await verdictsOn(laptop);
      return laptop.tree.services.get(mesh).running!.settings.deployed?.includes(key) === true;
    }, WAIT_MS);
  });

  await t.step("a deployed host that is away fails the check, and a laptop does not", async () => {
    await on(laptop, "mesh", "pause");
    await sees(admin, "laptop", "away");
    await on(pi, "mesh", "pause");
    await sees(admin, "pi", "attention");
    assert.match(
      (await check(admin)).out,
      /^(?=.*! pi [^\n]*This deployed host is away)(?=.* {2}laptop +away)/s,
    );
    await mailHas(/^Problem: pi: This deployed host is away/m);
    await assert.rejects(on(admin, "advise", "--mute", "node-unseen:py"), /"py" is no member.* pi\b/);
    await on(admin, "advise", "--mute", "node-unseen:pi");
    assert.equal((await check(admin)).code, 0);
  });
});
