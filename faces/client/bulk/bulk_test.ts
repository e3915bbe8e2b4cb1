import assert from "node:assert/strict";
import { Errno, O, S, Tree } from "../../../9p/mod.ts";
import { liveNode } from "../../../services/testing/live_node.ts";
import { listeners } from "../../../services/base/listeners/service.ts";
import { delegatedUname } from "../../../node/users/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { type Bulk, CONTENT_BYTES_MAX, type Listed, openBulk } from "./mod.ts";

const CONFIG = `
mounts: [{ at: /v, volume: v }]
users: { test-eve: { uid: 7003 } }
listen: ["tcp!127.0.0.1!0,users=trust"]
quotas: { users: { test-eve: { bytes: 100kB } } }
`;
const DIRECTORY = { mode: S.IFDIR | 0o777 };

const bytesOf = (text: string) => new TextEncoder().encode(text);
const file = (text: string, mode = 0o644) => ({ mode: S.IFREG | mode, bytes: bytesOf(text) });
const refused = (call: Promise<unknown>, code: keyof typeof Errno) =>
  assert.rejects(call, { errno: Errno[code] });

async function listed(bulk: Bulk, path: string): Promise<Map<string, Listed>> {
  return new Map((await Array.fromAsync(bulk.list(path))).flat().map((one) => [one.path, one]));
}

Deno.test("a bulk stream on a volume", async (t) => {
  await using node = await liveNode(CONFIG);
  const [socket, trusting] = node.tree.services.get(listeners).addresses();
  await using dir = await node.client.walk("/v");
  await using bulk = (await openBulk(dir))!;
  assert(bulk.isImmediate);

  await t.step("keeps contents, modes, times and links", async () => {
    const mtime = { sec: -5, nsec: 123 };
    await Promise.all([
      bulk.create("d", DIRECTORY),
      bulk.create("d/größe", { ...file("one", 0o400), mtime }),
      bulk.create("d/link", { mode: S.IFLNK | 0o777, target: "..", mtime }),
      bulk.create("d/empty", file("")),
      refused(bulk.create("d/größe", file("two")), "EEXIST"),
    ]);
    await node.client.writeFile("/v/d/large", new Uint8Array(CONTENT_BYTES_MAX + 1).fill(1));
    const found = await listed(bulk, "d");
    assert.deepEqual([...found.keys()], ["d", "d/größe", "d/link", "d/empty", "d/large"]);
    assert.partialDeepStrictEqual(found.get("d/größe"), { ...file("one", 0o400), mtime, size: 3 });
    assert.partialDeepStrictEqual(found.get("d/link"), { target: "..", mtime });
    assert.partialDeepStrictEqual(found.get("d/empty"), file(""));
    assert.partialDeepStrictEqual(found.get("d/large"), { bytes: undefined, size: CONTENT_BYTES_MAX + 1 });
  });

  await t.step("never leaves its directory", async () => {
    for (const path of ["../x", "d/../../x", "/x", "d//x", "d/./x", "x\0"]) {
      await refused(bulk.create(path, file("")), "EINVAL");
    }
    await refused(bulk.create("d/link/x", file("")), "ENOTDIR");
    await refused(bulk.removeTree("d/link"), "ENOTDIR");
    await refused(bulk.removeTree(""), "EINVAL");
    await refused(bulk.create("device", { mode: S.IFCHR | 0o666 }), "EINVAL");
    await refused(bulk.create("x", { ...file(""), bytes: new Uint8Array(CONTENT_BYTES_MAX + 1) }), "EFBIG");
  });

  await t.step("carries many frames each way, with an event for each entry", async () => {
    await using events = await node.client.open("/log/events", O.RDONLY);
    const paths = Array.from({ length: 100 }, (_, i) => `many/sub/${i}`);
    const made = [bulk.create("many", DIRECTORY), bulk.create("many/sub", DIRECTORY)];
    for (const path of paths) {
      made.push(bulk.create(path, file(path.repeat(2000))));
      await bulk.room();
    }
    await Promise.all(made);
    const found = await listed(bulk, "many");
    assert.equal(found.size, 102);
    for (const path of paths) assert.partialDeepStrictEqual(found.get(path), { size: path.length * 2000 });
    assert.equal(await node.read("/v/many/sub/99"), "many/sub/99".repeat(2000));
    assert(await bulk.removeTree("many"));
    await refused(node.client.stat("/v/many"), "ENOENT");
    let text = "";
    while (!/remove.*\/v\/many\b(?!\/)/.test(text)) {
      text += new TextDecoder().decode(await events.readBytes(0, 65536));
    }
    assert.deepEqual([text.match(/\bcreate\b/g)!.length, text.match(/\bremove\b/g)!.length], [102, 102]);
  });

  await t.step("policies, permission bits, quotas and the audit log hold for each entry", async () => {
    await bulk.create("e", DIRECTORY);
    await bulk.create("e/private", file("secret", 0o600));
    const rules = [
      { deny: "create", who: "test-eve", path: "/v/e/**/forbidden" },
      { deny: "remove", who: "test-eve", path: "/v/e/**/kept" },
    ];
    await node.write("/policies/p.yaml", JSON.stringify({ rules }));
    await using eve = await Tree.dial(trusting, { uname: "test-eve", aname: "/v/e" });
    await using own = (await openBulk(eve.root))!;
    await Promise.all([
      own.create("a", DIRECTORY),
      refused(own.create("a/forbidden", file("")), "EACCES"),
      own.create("a/kept", file("")),
      refused(own.create("a/large", file("x".repeat(120_000))), "EDQUOT"),
      own.create("a/plain", file("text")),
      refused(own.change("private", { mode: S.IFREG | 0o666 }), "EPERM"),
    ]);
    const found = await listed(own, "");
    assert.deepEqual([...found.keys()], ["", "private", "a", "a/kept", "a/plain"]);
    assert.partialDeepStrictEqual(found.get("private"), { bytes: undefined });
    assert.equal((await eve.stat("/a/plain")).uid, (await eve.stat("/a")).uid);
    assert.equal(await own.removeTree("a"), false);
    assert.deepEqual([...(await listed(bulk, "e/a")).keys()], ["e/a", "e/a/kept"]);
    const audit = (await node.read("/log/audit")).trim().split("\n").map((line) => JSON.parse(line))
      .filter(({ user, path }) => user === "test-eve" && /forbidden|kept|plain/.test(path))
      .filter(({ action }) => action !== "setattr")
      .map(({ effect, action, path }) => `${effect} ${action} ${path.slice("/v/e/a/".length)}`);
    assert.deepEqual(audit, [
      "deny create forbidden",
      "allow create kept",
      "allow create plain",
      "deny remove kept",
      "allow remove plain",
    ]);
  });

  await t.step("waits for the borrows of others, but not for its session's own", async () => {
    await using holder = await Tree.dial(socket);
    await using borrow = await holder.open("/borrows/ctl", O.RDWR);
    const key = crypto.randomUUID();
    await borrow.write(0, bytesOf(`exclusive /v/d key=${key}`));
    assert.match(new TextDecoder().decode(await borrow.readBytes(0, 4096)), /^held /);
    await holder.writeFile("/borrows/ctl", `join ${key}`);
    await using cancelled = (await openBulk(dir))!;
    const given = refused(cancelled.removeTree("d"), "EINTR");
    const waiting = bulk.create("d/f", file("late"));
    await until("both wait", async () => (await node.json("/borrows/status.json"))[0].waiters === 2);
    await cancelled[Symbol.asyncDispose]();
    await given;
    await using borrowed = await holder.walk("/v/d");
    await using own = (await openBulk(borrowed))!;
    await own.create("f", file("first"));
    await Promise.all([refused(waiting, "EEXIST"), borrow.close()]);
    assert.equal(await node.read("/v/d/f"), "first");
  });

  await t.step("is not for tokens", async () => {
    await using token = await Tree.dial(socket, { uname: delegatedUname({ user: "test-eve" }) });
    assert.equal(await openBulk(token.root), undefined);
  });

  await t.step("ends at a malformed request, and the connection goes on", async () => {
    for (const frame of [[255, 255, 255, 255], [3, 0, 0, 0, 99, 0, 0], [4, 0, 0, 0, 1, 1, 0, 120]]) {
      await using other = (await openBulk(dir))!;
      await other.stream.write(0, new Uint8Array(frame));
      assert.equal((await other.stream.readBytes(0, 100)).byteLength, 0);
    }
    await refused(node.client.stat("/v/x"), "ENOENT");
    await bulk.create("x", file(""));
  });
});
