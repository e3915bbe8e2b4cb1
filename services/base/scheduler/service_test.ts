import assert from "node:assert/strict";
import { directSession, Errno, O, Tree } from "../../../9p/mod.ts";
import { socketOf } from "../../../node/home/mod.ts";
import { delegatedUname, loadUsers } from "../../../node/users/mod.ts";
import { type LiveNode, liveNode } from "../../testing/live_node.ts";
import { listeners } from "../listeners/service.ts";
import { eventually } from "../../../tests/support/slowness.ts";

const CONFIG = `
mounts: [{ at: /m, mem: {} }]
users: { test-ann: { uid: 7001 }, test-bob: { uid: 7002 } }
`;
const OWNER = loadUsers({ users: {}, groups: {} }).owner;

function dialAs(node: LiveNode, user?: string): Promise<Tree> {
  return Tree.dial({ net: "unix", path: socketOf(node.home) }, { uname: delegatedUname({ user }) });
}

async function untilStatus(
  node: LiveNode,
  isMet: (status: Record<string, number>) => boolean,
): Promise<void> {
  await eventually(async () => isMet(await node.json("/proc/scheduler/status.json")), String(isMet));
}

Deno.test("scheduler: limits, accounts and schedulers on a running node", async (t) => {
  await using node = await liveNode(CONFIG);
  const contents = Uint8Array.from({ length: 100_000 }, (_, i) => i % 251);
  await node.client.writeFile("/m/f", contents, 0o666);
  await node.client.writeFile("/m/out", "", 0o666);
  await using ann = await dialAs(node, "test-ann");
  const limit = (file: string, value: string) => node.write(`/quota/users/${file}`, value);

  await t.step("accounts add up over connections, and are private", async () => {
    await using again = await dialAs(node, "test-ann");
    await Promise.all([ann.readFile("/m/f"), again.readFile("/m/f"), again.writeFile("/m/out", "12345")]);
    const used = await node.json("/quota/users/test-ann/used.json");
    assert.partialDeepStrictEqual(used, { bytes: 200_005, computeMs: 0, throttledMs: 0 });
    assert.ok(used.requests >= 9);
    assert.equal(await node.read("/quota/users/test-ann/bandwidth"), "used 200005\nlimit none\nper second\n");
    await assert.rejects(ann.readFile("/quota/users/test-bob/used"), { errno: Errno.EACCES });
    await assert.rejects(ann.writeFile("/quota/users/test-ann/priority", "high"), { errno: Errno.EACCES });
    await assert.rejects(ann.writeFile("/proc/scheduler/ctl", "round-robin"), { errno: Errno.EACCES });
    for (
      const [file, line] of [["priority", "top"], ["requests", "0"], ["bandwidth", "1h"], ["compute", "1MB"]]
    ) {
      await assert.rejects(limit(`test-ann/${file}`, line), { errno: Errno.EINVAL });
    }
    await assert.rejects(node.write("/proc/scheduler/ctl", "fifo"), { errno: Errno.EINVAL });
  });

  await t.step("a limited read is short, and the file still comes whole", async () => {
    await limit("test-ann/bandwidth", "90kB/s");
    await using file = await ann.open("/m/f", O.RDONLY);
    assert.equal(await file.read(0, new Uint8Array(100_000)), 22_500);
    assert.deepEqual(await ann.readFile("/m/f"), contents);
  });

  await t.step("held writes keep their data and order while scheduler and class change", async () => {
    await limit("test-ann/bandwidth", "1");
    await using file = await ann.open("/m/out", O.WRONLY | O.TRUNC | O.APPEND);
    // More than a session holds, so the connection is paused too.
    const lines = Array.from({ length: 1500 }, (_, i) => `${i} ${"x".repeat(100)}\n`);
    const writes = Promise.all(lines.map((line) => file.write(0, new TextEncoder().encode(line))));
    await untilStatus(node, ({ throttled }) => throttled >= 1000);
    await node.write("/proc/scheduler/ctl", "round-robin");
    await limit("test-ann/priority", "low");
    assert.partialDeepStrictEqual(await node.json("/proc/scheduler/status.json"), {
      scheduler: "round-robin",
    });
    await limit("test-ann/bandwidth", "none");
    await node.write("/proc/scheduler/ctl", "priority");
    await writes;
    assert.equal(await node.read("/m/out"), lines.join(""));
  });

  await t.step("a throttled client can flush, clunk and go, and a flushed write has no effect", async () => {
    await limit("test-bob/bandwidth", "1");
    const bob = await dialAs(node, "test-bob");
    const file = await bob.open("/m/out", O.WRONLY | O.TRUNC);
    const other = await bob.open("/m/f", O.RDONLY);
    const aborter = new AbortController();
    const flushed = assert.rejects(file.write(0, contents, aborter.signal));
    await untilStatus(node, ({ throttled }) => throttled === 1);
    await other[Symbol.asyncDispose]();
    aborter.abort();
    await flushed;
    await untilStatus(node, ({ waiting }) => waiting === 0);
    const lost = assert.rejects(file.write(0, contents));
    await untilStatus(node, ({ throttled }) => throttled === 1);
    await bob.client[Symbol.asyncDispose]();
    await lost;
    await untilStatus(node, ({ waiting, waitingBytes }) => waiting + waitingBytes === 0);
    assert.equal(await node.read("/m/out"), "");
    assert.ok((await node.json("/quota/users/test-bob/used.json")).throttledMs > 0);
  });

  await t.step("a borrow is renewed and released behind its user's held writes", async () => {
    await node.client.mkdir("/m/open", 0o777);
    await ann.writeFile("/m/open/f", "", 0o666);
    for (const [user, tree] of [["test-ann", ann], [OWNER.name, node.client]] as const) {
      await using borrow = await tree.open("/borrows/ctl", O.RDWR);
      await using file = await tree.open("/m/out", O.WRONLY);
      const say = (line: string) =>
        borrow.write(0, new TextEncoder().encode(line), AbortSignal.timeout(20_000));
      await say("shared /m/open/f\n");
      await limit(`${user}/bandwidth`, "1");
      const held = file.write(0, contents);
      await untilStatus(node, ({ throttled }) => throttled === 1);
      await say("renew\n");
      assert.match(new TextDecoder().decode(await borrow.readBytes(0, 1000)), /^held /m);
      await say("release\n");
      // Only the owner may also ask for a borrow, and read the log, past the limit.
      const again = say("shared /m/open/f\n");
      const refused = assert.rejects(again, { errno: Errno.EINVAL });
      if (user === "test-ann") await untilStatus(node, ({ throttled }) => throttled === 2);
      else await Promise.all([refused, tree.readFile("/log/errors")]);
      await limit(`${user}/bandwidth`, "none");
      await Promise.all([held, refused]);
    }
  });

  await t.step(
    "the owner is limited, also in this process, and can lift the limit behind held requests",
    async () => {
      await using direct = directSession(node.tree.services.get(listeners).engine, OWNER);
      const { server } = direct;
      const call = { user: OWNER, signal: new AbortController().signal };
      const out = await server.walk(await server.walk(await server.attach("", call), "m", call), "out", call);
      const handle = await server.open!(out, O.RDWR, call);
      await using file = await node.client.open("/m/out", O.WRONLY);
      await limit(`${OWNER.name}/bandwidth`, "1");
      const data = contents.slice();
      const held = [server.write!(out, handle, 0, data, call), file.write(100_000, contents)];
      data.fill(0);
      const read = server.read!(out, handle, 7, data, call);
      const aborter = new AbortController();
      const interrupted = server.write!(out, handle, 0, data, { ...call, signal: aborter.signal });
      await untilStatus(node, ({ throttled }) => throttled === 4);
      aborter.abort();
      await assert.rejects(interrupted as Promise<number>, { errno: Errno.EINTR });
      await limit(`${OWNER.name}/bandwidth`, "none");
      assert.deepEqual(await Promise.all(held), [100_000, 100_000]);
      assert.deepEqual([...await read as Uint8Array], [7]);
    },
  );
});

Deno.test("scheduler: lux9.yaml declares classes and limits, and overrides stored ones", async () => {
  await using node = await liveNode();
  await node.write("/quota/users/srv:kv/priority", "low");
  await node.write("/quota/users/node:beta/compute", "1.5s");
  assert.deepEqual(JSON.parse(Deno.readTextFileSync(`${node.home}/quotas.json`)).users, {
    "srv:kv": { priority: "low" },
    "node:beta": { compute: 1500 },
  });
  assert.deepEqual(await node.apply('quotas: {users: {"srv:kv": {priority: normal, requests: 5}}}'), [
    "give the user srv:kv the priority normal",
    "limit the user srv:kv to 5 requests a second",
  ]);
  assert.equal(await node.read("/quota/users/srv:kv/priority"), "normal\n");
  await node.apply("");
  assert.equal(await node.read("/quota/users/srv:kv/priority"), "low\n");
  assert.throws(() => node.parse("quotas: {volumes: {data: {priority: low}}}"), /priority/);
  assert.throws(() => node.parse("quotas: {users: {test-ann: {requests: 0}}}"), /above 0/);
});
