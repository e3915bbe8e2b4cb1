/** `/net` of a node, with its confined server, as the owner, peers and other users see it. */
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { served } from "../../9p/client/testing/served.ts";
import { Errno, O, type RemoteFile, Tree, type User } from "../../9p/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { exported } from "../../services/exported/service.ts";
import type { RunningServices } from "../../node/service/running_services.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { LIMITS } from "../../servers/net/conversations.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { IS_SHORT } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { Background } from "./background.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const text = async (file: RemoteFile, offset = 0) =>
  new TextDecoder().decode(await file.readBytes(offset, 999));
const names = (tree: Tree, path: string) => Array.fromAsync(tree.list(path), ({ name }) => name);
const errno = (name: keyof typeof Errno) => ({ errno: Errno[name] });

/** A conversation, by the steps of Plan 9's dial. */
async function converse(tree: Tree, path: string, ...lines: string[]) {
  const ctl = await tree.open(`/net/${path}`, O.RDWR);
  const dir = `/net/${path.slice(0, 3)}/${await text(ctl)}`;
  const data = await tree.open(`${dir}/data`, O.RDWR);
  const order = (line: string) => ctl.write(0, bytes(line));
  const close = async () => void await Promise.all([ctl.close(), data.close()]);
  try {
    for (const line of lines) await order(line);
  } catch (thrown) {
    const reason = await tree.readText(`${dir}/err`).finally(close);
    throw Object.assign(thrown as Error, { message: reason });
  }
  return { dir, ctl, data, order, [Symbol.asyncDispose]: close };
}

/** In another process: a listener of this one would be the node's own. */
async function server(role: "echo" | "deaf") {
  const process = new Background(["python3", `${import.meta.dirname}/ends.py`, role, "0"]);
  return Object.assign(process, { port: Number((await process.says(/listening (\d+)\n/))[1]) });
}

interopTest("/net", which("python3") ? undefined : "needs python3", async (t) => {
  await using echoing = await server("echo");
  await using another = await server("echo");
  await using deaf = await server("deaf");
  const own = freePort();
  const free = freePort();
  const second = freePort();
  const [toEcho, toOther] = [echoing, another].map(({ port }) => `connect 127.0.0.1!${port}`);
  const yaml = (alpha: string) => `
listen: ["tcp!127.0.0.1!${own}"]
export: [{path: /, to: [beta], write: true}]
users: {ann: {uid: 4001}, bob: {uid: 4002}}
allow: {alpha: {${alpha}}, gamma: {net: ["127.0.0.0/8:*"]}, "user:ann": {net: ["127.0.0.1:${echoing.port}"]}}`;
  const granted = yaml(
    `net: ["127.0.0.1:${echoing.port}", "localhost:${another.port}"], listen: ["127.0.0.1:${free}", "127.0.0.1:${second}"]`,
  );
  await using node = await liveNode();
  const owner = node.client;
  const { exports } = (node.tree.services as RunningServices).get(exported);
  const local = (name: string): User => ({ name, groups: new Set(), standing: "claimed" });
  await using service = await served(
    node.tree.server,
    {},
    (name) => /^(ann|bob)$/.test(name) ? local(name) : exports.user(name),
  );
  await using clients = new AsyncDisposableStack();
  const [alpha, beta, gamma, ann, bob] = await Promise.all(
    ["alpha", "beta", "gamma", "ann", "bob"].map(async (uname) =>
      clients.use(await Tree.dial(service.address, { uname }))
    ),
  );

  await t.step("is off until it is allowed, and then open only to those who are named", async () => {
    await assert.rejects(owner.stat("/net"), errno("ENOENT"));
    assert.ok((await node.apply(granted)).includes(`allow alpha to listen on 127.0.0.1:${free}`));
    assert.deepEqual(await node.plan(granted), []);
    assert.deepEqual(await names(alpha, "/"), ["net"]);
    assert.deepEqual(await names(alpha, "/net"), ["cs", "dns", "tcp", "udp"]);
    assert.ok(!(await names(beta, "/")).includes("net"));
    await assert.rejects(beta.stat("/net/tcp"), errno("ENOENT"));
    await assert.rejects(converse(bob, "tcp/clone"), errno("EACCES"));
    await using _ofAnn = await converse(ann, "tcp/clone", toEcho);
    await assert.rejects(owner.readFile("/x/wc/net/tcp/stats"));
    for (const [path, isOpen] of [[undefined, false], ["/", false], ["/net", true]] as const) {
      const uname = delegatedUname({ scopes: path && [{ path, write: true }] });
      await using token = await Tree.dial({ net: "unix", path: socketOf(node.home) }, { uname });
      assert.equal(await token.open("/net/tcp/clone", O.RDWR).then(() => true, () => false), isOpen, path);
    }
    await node.write("/ctl", "bind /net /data");
    await assert.rejects(beta.open("/data/tcp/clone", O.RDWR), errno("ENOENT"));
    await node.write("/ctl", "unmount /data");
    assert.match(await node.read("/proc/net/fences"), /^files +yes[^]*^sockets +partly/m);
  });

  await t.step("dials by cs, and passes on a half-close", async () => {
    await using cs = await alpha.open("/net/cs", O.RDWR);
    await cs.write(0, bytes(`tcp!localhost!${echoing.port}`));
    assert.deepEqual([await text(cs), await text(cs)], [`/net/tcp/clone 127.0.0.1!${echoing.port}`, ""]);
    await using dns = await alpha.open("/net/dns", O.RDWR);
    await dns.write(0, bytes("localhost ip"));
    assert.equal(await text(dns), "localhost ip\t127.0.0.1");
    await using one = await converse(alpha, "tcp/clone", toEcho);
    assert.equal(await alpha.readText(`${one.dir}/remote`), `127.0.0.1!${echoing.port}\n`);
    assert.match(await alpha.readText(`${one.dir}/status`), /^Established /);
    assert.deepEqual(await names(alpha, one.dir), ["ctl", "err", "local", "remote", "status", "status.json"]);
    await assert.rejects(gamma.open(`${one.dir}/data`), errno("ENOENT"));
    const waiting = text(one.data);
    await one.data.write(0, bytes("hello"));
    await one.order("shutdown");
    assert.deepEqual([await waiting, await text(one.data)], ["hello", ""]);
    await assert.rejects(one.data.write(0, bytes("more")), errno("EPIPE"));
    assert.equal(JSON.parse(await alpha.readText(`${one.dir}/status.json`)).bytesIn, 5);
  });

  await t.step("refuses other addresses, the node's own listeners, and wrong lines", async () => {
    await assert.rejects(
      converse(alpha, "tcp/clone", `connect localhost!${free}`),
      /lux9 mesh allow alpha --net/,
    );
    await assert.rejects(converse(alpha, "tcp/clone", `announce ${free}`), /may not listen on 0.0.0.0/);
    for (const host of ["127.0.0.1", "::ffff:127.0.0.1"]) {
      await assert.rejects(converse(gamma, "tcp/clone", `connect ${host}!${own}`), /one of the node's own/);
    }
    await assert.rejects(converse(gamma, "tcp/clone", `connect 127.0.0.1!${free}`), errno("ECONNREFUSED"));
    await assert.rejects(converse(owner, "tcp/clone", `announce 127.0.0.1!${own}`), /the address is in use/);
    for (const line of ["connect", "connect a b", "connect x!65536", "connect x!nosuch", "headers", "\0"]) {
      await assert.rejects(converse(gamma, "tcp/clone", line), errno("EINVAL"), line);
    }
    await assert.rejects(converse(gamma, "tcp/clone", toEcho, toEcho), errno("EBUSY"));
  });

  await t.step("announces, and gives each call a conversation", async () => {
    await using port = await converse(alpha, "tcp/clone", `announce 127.0.0.1!${free}`);
    const calling = converse(alpha, `${port.dir.slice("/net/".length)}/listen`);
    using caller = await Deno.connect({ hostname: "127.0.0.1", port: free });
    await using called = await calling;
    await caller.write(bytes("hi"));
    assert.equal(await text(called.data), "hi");
    await called.order("hangup");
    await assert.rejects(caller.read(new Uint8Array(1)), Deno.errors.ConnectionReset);
  });

  await t.step("carries datagrams, with and without headers", async () => {
    await using other = createSocket("udp4");
    await once(other.bind(0, "127.0.0.1"), "listening");
    const { port } = other.address();
    await using dialled = await converse(gamma, "udp/clone", `connect 127.0.0.1!${port}`);
    const [[ping, from]] = await Promise.all([once(other, "message"), dialled.data.write(0, bytes("ping"))]);
    for (const word of [`${ping}`, "pong"]) other.send(word, from.port, "127.0.0.1");
    assert.deepEqual([await text(dialled.data), await text(dialled.data)], ["ping", "pong"]);
    {
      await using announced = await converse(alpha, "udp/clone", `announce 127.0.0.1!${free}`);
      other.send("first", free, "127.0.0.1");
      await using called = await converse(alpha, `${announced.dir.slice("/net/".length)}/listen`);
      assert.equal(await text(called.data), "first");
    }
    await using headed = await converse(alpha, "udp/clone", `announce 127.0.0.1!${second}`, "headers");
    other.send("x", second, "127.0.0.1");
    const datagram = await headed.data.readBytes(0, 999);
    const loopback = "00000000000000000000ffff7f000001";
    const hex = (port: number) => port.toString(16).padStart(4, "0");
    assert.equal(datagram.toHex(), `${loopback.repeat(3)}${hex(port)}${hex(second)}78`);
    assert.equal(
      `${(await Promise.all([once(other, "message"), headed.data.write(0, datagram)]))[0][0]}`,
      "x",
    );
    datagram[15] = 2;
    await assert.rejects(headed.data.write(0, datagram), errno("EACCES"));
  });

  await t.step("serves sequenced requests by their offsets, and sheds idle reads", async () => {
    await using one = await converse(alpha, "tcp/clone", "sequenced", toEcho);
    const reads = [2, 1, 0].map((offset) => text(one.data, offset));
    assert.deepEqual(await Promise.all(reads.slice(1)), ["", ""]);
    await Promise.all([one.data.write(1, bytes("b")), one.data.write(0, bytes("a"))]);
    let all = await reads[0];
    if (all.length < 2) all += await text(one.data, 3);
    assert.equal(all, "ab");
    await assert.rejects(one.data.write(0, bytes("a")), errno("ESPIPE"));
  });

  await t.step("makes a writer wait for a reader that never reads, at either end", async () => {
    await using one = await converse(gamma, "tcp/clone", `connect 127.0.0.1!${deaf.port}`);
    await deaf.says(/^stalled/m);
    const piece = new Uint8Array(256 * 1024);
    // The kernel's buffers take some megabytes.
    for (let total = 0;; total += piece.length) {
      assert.ok(total < 64 * 2 ** 20, "The writer never has to wait");
      const count = await Promise.race([
        one.data.write(0, piece).catch(() => 0),
        new Promise<0>((done) => setTimeout(done, 200, 0)),
      ]);
      if (count === 0) break;
    }
    await using other = await converse(alpha, "tcp/clone", toEcho);
    await other.data.write(0, bytes("alive"));
    assert.equal(await text(other.data), "alive");
    await one.order("hangup");
  });

  if (IS_SHORT) return;

  await t.step("limits the conversations of each user", async () => {
    const files = [];
    while (files.length < LIMITS.conversations) files.push(await gamma.open("/net/tcp/clone"));
    await assert.rejects(gamma.open("/net/tcp/clone"), errno("EMFILE"));
    await using _other = await converse(alpha, "tcp/clone", toEcho);
    for (const file of files) await file.close();
    await using _again = await converse(gamma, "tcp/clone", toEcho);
  });

  await t.step("ends exactly the conversations whose grant is withdrawn", async () => {
    await using kept = await converse(alpha, "tcp/clone", toEcho);
    await using cut = await converse(alpha, "tcp/clone", toOther);
    await using third = await converse(gamma, "tcp/clone", toEcho);
    await another.says(/accepted/);
    const isCut = assert.rejects(text(cut.data), errno("EACCES"));
    await node.apply(yaml(`net: ["127.0.0.0/24:${echoing.port}"]`));
    await isCut;
    await kept.data.write(0, bytes("kept"));
    assert.equal(await text(kept.data), "kept");
    const isEnded = assert.rejects(text(kept.data), errno("EACCES"));
    await alpha.stat("/net/tcp");
    await node.apply(yaml(""));
    await isEnded;
    await until(
      "alpha has no conversation",
      async () => !(await node.read("/net/tcp/stats")).includes("alpha"),
    );
    await node.apply(granted);
    await assert.rejects(kept.data.write(0, bytes("x")), errno("EACCES"));
    await third.data.write(0, bytes("third"));
    assert.equal(await text(third.data), "third");
  });

  await t.step("fails the conversations of a server that was killed, and repeats nothing", async () => {
    another.text = "";
    await using one = await converse(alpha, "tcp/clone", toOther);
    await another.says(/accepted/);
    const isBroken = assert.rejects(text(one.data), errno("EIO"));
    await alpha.stat("/net/tcp");
    await node.write("/proc/net/ctl", "kill");
    await isBroken;
    await using next = await converse(alpha, "tcp/clone", toEcho);
    assert.ok(Number(next.dir.split("/")[3]) > Number(one.dir.split("/")[3]));
    await assert.rejects(one.data.write(0, bytes("x")), errno("EIO"));
    await assert.rejects(one.order(toOther), errno("EIO"));
    assert.equal(another.text.match(/accepted/g)!.length, 1);
  });

  await t.step("gives way to a mount of lux9.yaml, which the grant does not open", async () => {
    await node.apply(`${granted}\nmounts: [{at: /net, host: a}]`);
    assert.equal(await node.read("/net/name"), "a");
    assert.deepEqual((await node.json("/status.json")).hiddenByMounts, ["/net"]);
    assert.equal(await beta.readText("/net/name"), "a");
    await assert.rejects(alpha.readText("/net/name"), errno("ENOENT"));
  });
});
