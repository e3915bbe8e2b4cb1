import assert from "node:assert/strict";
import { Errno, IDENTITY_XATTR, S } from "../../9p/mod.ts";
import { hostingNode } from "./testing/hosting.ts";
import { eventually } from "../../tests/support/slowness.ts";

/** A mock that misbehaves, also by writing to its 9P connection, when it is asked for certain names. */
const MOCK = `
import { Socket } from "node:net";
import { plainAttr, Qt, S } from "lux9";
// The 9P connection is the socket that carries Rversion.
let socket;
const { write } = Socket.prototype;
Socket.prototype.write = function (bytes, ...rest) {
  if (bytes[4] === 101) socket ??= this;
  return write.call(this, bytes, ...rest);
};
const frame = (size, type, tag) => Uint8Array.of(size, size >> 8, size >> 16, size >> 24, type, tag, tag >> 8);
const MISDEEDS = {
  malformed: () => socket.write(frame(7, 111, 0)),
  oversized: () => socket.write(frame(2 ** 30, 117, 0)),
  unasked: () => socket.write(frame(7, 121, 9999)),
  "a flood": () => setInterval(() => socket.write(frame(7, 109, 0xfffe)), 1),
  late() {},
  async flood() { for (let i = 0; i < 20; i++) console.log("\\x1b[2J" + "x".repeat(20_000) + "\\n" + "y\\n".repeat(500)); console.log("flooded"); },
};
const MODES = { "/": S.IFDIR | 0o755, setuid: S.IFREG | 0o6755, device: S.IFBLK | 0o666, slash: S.IFDIR | 0o755 };
const nodes = {};
const node = (name) => nodes[name] ??= { name, path: Object.keys(nodes).length + 1 };
const qid = ({ name, path }) => ({ type: MODES[name] & S.IFDIR && name !== "device" ? Qt.DIR : 0, version: 0, path });
export default {
  attach: () => node("/"), qid, name: ({ name }) => name, parent: () => node("/"),
  walk(_dir, name, { signal }) {
    if (!MISDEEDS[name]) return node(name);
    MISDEEDS[name]();
    return name === "flood" ? node(name) : new Promise((_, fail) => signal.onabort = fail);
  },
  getattr: (one) => ({ ...plainAttr(qid(one), MODES[one.name] ?? S.IFREG | 0o644, "none", "none"), rdev: 2048 }),
  list: (dir, _handle, cookie) => cookie ? [] : [{ name: dir.name === "slash" ? "../x" : "device", qid: qid(node("device")), cookie: 1, mode: MODES.device }],
  getxattr: () => new TextEncoder().encode("stored forged 1"),
  listxattr: () => ["security.capability", "user.lux9.other", "user.color"],
};
`;

Deno.test("a bad server costs only itself", async (t) => {
  await using node = await hostingNode("mounts: [{at: /a, host: a}]\n");
  await node.order("add", "bad", { module: node.source("bad.ts", MOCK), at: "/bad", hangSeconds: 1 });
  const { client } = node;

  await t.step("set-id bits, devices, identities and privileged attributes do not pass", async () => {
    assert.equal((await client.stat("/bad/setuid")).mode, S.IFREG | 0o755);
    const { mode, rdev } = await client.stat("/bad/device");
    assert.deepEqual([mode & S.IFMT, rdev], [S.IFREG, 0]);
    assert.deepEqual(await Array.fromAsync(client.list("/bad"), ({ mode }) => mode & S.IFMT), [S.IFREG]);
    await assert.rejects(Array.fromAsync(client.list("/bad/slash")), { errno: Errno.EPROTO });
    await using file = await client.walk("/bad/setuid");
    assert.doesNotMatch(new TextDecoder().decode(await file.getxattr(IDENTITY_XATTR)), /forged/);
    assert.deepEqual(await file.listxattr(), ["user.color"]);
    await assert.rejects(file.getxattr("security.capability"), { errno: Errno.ENODATA });
  });

  await t.step("its log is bounded, and is text", async () => {
    await client.stat("/bad/flood");
    await eventually(async () => (await node.read("/proc/bad/log")).includes("| flooded"));
    const log = await node.read("/proc/bad/log");
    assert.ok(log.length <= 256 * 1024 && !log.includes("\x1b"));
    assert.ok(log.split("\n").every((line) => line.length < 4200));
  });

  await t.step("the reason of a failed start is read, also if the process has gone before", async () => {
    // The node pauses after a report of trouble, so it notices the exit before the last report.
    const module = node.source(
      "failing.ts",
      'export default ({ setTrouble }) => { setTrouble("first"); throw new Error("the real reason"); };',
    );
    await assert.rejects(node.order("add", "failing", { module }), /the real reason \(failing\.ts:1:/);
  });

  const reasons = {
    malformed: /broke the protocol/,
    oversized: /A reply of 1073741824 bytes/,
    unasked: /which no request has/,
    "a flood": /reply to no probe/,
    late: /hung: a walk/,
  };
  for (const [name, reason] of Object.entries(reasons)) {
    await t.step(`a reply that is ${name} ends its process`, async () => {
      const asking = new AbortController();
      const { restarts } = await node.order("restart", "bad");
      const asked = assert.rejects(client.stat(`/bad/${name}`, {}, asking.signal));
      assert.equal(await node.read("/a/name"), "a");
      await eventually(async () => (await node.status("bad")).restarts > restarts);
      asking.abort();
      await asked;
      assert.match((await node.status("bad")).lastReason, reason);
    });
  }
});
