/** Three peers in a row, a – b – c. One test, as each Worker takes half a second to start. */
// The quick tier's round trip through libp2p and gossip.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { writeAll } from "../../../lib/io/write_all.ts";
import { type Duplex, Errno, parseAddress } from "../../../9p/mod.ts";
import { children } from "../../../lib/supervisor/mod.ts";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { until } from "../../../tests/support/slowness.ts";
import { dialDirect, Listener, type TcpAddress } from "../tls/mod.ts";
import { allowAll, type TestPeer, testPeer } from "./testing/peers.ts";
import { WINDOW_BYTES } from "./messages.ts";

async function readAll(stream: Duplex): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  const part = new Uint8Array(300_000);
  for (let count; (count = await stream.read(part)) !== null;) parts.push(part.slice(0, count));
  return Buffer.concat(parts);
}

/** Opens a stream, and sends more than a window through it. */
async function assertCarries(from: TestPeer, to: TestPeer, isRelayed: boolean): Promise<void> {
  const near = await from.p2p.open(to.key, "9p");
  await until("the stream has come", () => to.streams.length === 1);
  const { key, kind, stream: far } = to.streams.pop()!;
  assert.deepEqual([key, kind, far.isRelayed, near.isRelayed], [from.key, "9p", isRelayed, isRelayed]);
  const sent = new Uint8Array(Buffer.alloc(WINDOW_BYTES + 1000, "lux9 "));
  const [got] = await Promise.all([readAll(far), writeAll(near, sent).then(() => near.close())]);
  assertBytes(got, sent);
}

async function link(from: TestPeer, to: TestPeer): Promise<void> {
  await from.p2p.dial(to.key, [to.address]);
  await until("both ends have the link", () => to.p2p.links.get(from.key)?.speaks === "node");
}

async function unlink(from: TestPeer, to: TestPeer): Promise<void> {
  from.p2p.hangUp(to.key, "The test wants it");
  await until("neither end has the link", () => !to.p2p.links.has(from.key) && !from.p2p.links.has(to.key));
}

const errorsOf = ({ reports }: TestPeer) => reports.join("\n");

Deno.test("P2p", async (t) => {
  await using b = testPeer();
  await using a = testPeer();
  await using c = testPeer();
  const [atA, atB, atC] = [a, b, c].map((peer) => peer.listen("news"));

  await t.step("a stranger is refused and shown, until it becomes a member", async () => {
    a.p2p.allow([b.key]);
    await assert.rejects(a.p2p.dial(b.key, [b.address]), { errno: Errno.EACCES, message: /as a member/ });
    await until(
      "it is shown",
      () => errorsOf(b).includes(`${a.key}: Refused a libp2p connection`),
    );
    assert.equal(b.p2p.links.size + a.p2p.links.size, 0);
    allowAll(a, b, c);
    b.reports.length = 0;
  });

  await t.step("a failed dial says why", async () => {
    await assert.rejects(a.p2p.dial(b.key, [c.address]), { errno: Errno.EACCES, message: /member's key/ });
    const incoming = { judge: () => undefined, take: () => {}, report: () => {} };
    const tlsOnly = new Listener("127.0.0.1", 0, {
      ...incoming,
      identity: b.identity,
      proofMs: 60_000,
      lobby: b.lobby,
    });
    const address = `tcp!127.0.0.1!${tlsOnly.port}`;
    await assert.rejects(a.p2p.dial(b.key, [address]), { errno: Errno.EPROTO });
    await tlsOnly.close();
    await assert.rejects(a.p2p.dial(b.key, [address, "no address"]), { errno: Errno.EHOSTUNREACH });
    await assert.rejects(a.p2p.open(b.key, "9p"), { errno: Errno.EHOSTUNREACH });
  });

  await t.step("one port takes libp2p and TLS", async () => {
    const { latencyMs, ...rest } = await a.p2p.dial(b.key, [c.address, b.address]);
    assert.deepEqual(rest, {
      key: b.key,
      address: b.address,
      relay: undefined,
      isDialler: true,
      speaks: "node",
    });
    assert.ok(latencyMs! > 0);
    await assertCarries(a, b, false);
    await assert.rejects(a.p2p.open(b.key, "unknown"), { errno: Errno.EOPNOTSUPP });
    const address = parseAddress(b.address) as TcpAddress;
    (await dialDirect(a.identity, address, b.key, "member", new AbortController().signal)).close();
    await until("the stream has come", () => b.streams.length === 1);
    b.streams.pop()!.stream.close();
    await until("the lobby is empty", () => b.lobby.size === 0);
  });

  await t.step("gossip is forwarded from the first moment of a link, if it is accepted", async () => {
    await link(c, b);
    for (const text of ["ignore this", "reject this", "one", "one", "two"]) a.say("news", text);
    await until("it has come", () => atC.includes("two"));
    assert.deepEqual([atA, atB, atC], [[], ["ignore this", "reject this", "one", "two"], ["one", "two"]]);
    await until(
      "it is shown",
      () => /forwarded invalid gossip on the topic news: that was dropped/.test(errorsOf(b)),
    );
    assert.throws(() => a.p2p.publish("news", new Uint8Array(1 << 20)), { errno: Errno.EMSGSIZE });
  });

  await t.step("gossip goes on beyond the window of its stream", async () => {
    for (let i = 0; i < 40; i++) a.say("news", `${i}`.padEnd(60_000));
    await until("all has come", () => atC.length === 42);
    for (const texts of [atB, atC]) texts.splice(-40);
  });

  await t.step("two that dial each other at once end with one link", async () => {
    await Promise.all([link(a, c), link(c, a)]);
    await until("they agree", () => a.p2p.links.get(c.key)!.isDialler !== c.p2p.links.get(a.key)!.isDialler);
    await assertCarries(a, c, false);
    const stream = await a.p2p.open(c.key, "9p");
    a.p2p.hangUpIfIdle(c.key);
    (await a.p2p.open(c.key, "9p")).close();
    stream.close();
    await until("the streams have come", () => c.streams.length === 2);
    for (const { stream } of c.streams.splice(0)) stream.close();
    await until("the idle link has ended", () => (a.p2p.hangUpIfIdle(c.key), !c.p2p.links.has(a.key)));
    await until("both know", () => !a.p2p.links.has(c.key));
  });

  await t.step("a relay connects two, until they connect directly", async () => {
    await assert.rejects(a.p2p.dialThrough(c.key, b.key), {
      errno: Errno.EHOSTUNREACH,
      message: /NO_RESERVATION/,
    });
    c.p2p.reserve([b.key]);
    await until("it has reserved", () => c.p2p.reserved.has(b.key));
    const { address, relay } = await a.p2p.dialThrough(c.key, b.key);
    assert.deepEqual([address, relay], ["relayed", b.key]);
    await assertCarries(a, c, true);
    await until("both ends have the link", () => c.p2p.links.get(a.key)?.relay === b.key);
    const before = a.unlinks.length;
    await link(a, c);
    await until("both have moved", () => c.p2p.links.get(a.key)?.relay === undefined);
    await assertCarries(c, a, false);
    assert.equal(a.unlinks.length, before);
    await unlink(a, c);
  });

  await t.step("a killed Worker is shown, and its successor knows members, topics and relays", async () => {
    const stream = await a.p2p.open(b.key, "9p");
    children.get("libp2p")!.send("kill");
    await until("the links have ended", () => a.p2p.links.size + b.p2p.links.size + c.p2p.links.size === 0);
    assert.equal(await stream.read(new Uint8Array(1)), null);
    assert.equal(b.streams.pop()!.stream.isClosed, true);
    assert.equal(a.unlinks.at(-1)!.isSilent, false);
    assert.match(errorsOf(b), /The libp2p Worker ended: killed on request/);
    await Promise.all([link(a, b), link(b, c)]);
    a.say("news", "three");
    await until("it has come", () => atC.includes("three"));
    await until("it has reserved again", () => c.p2p.reserved.has(b.key));
  });

  await t.step("a removed member loses its link at once, and is refused", async () => {
    b.p2p.allow([c.key]);
    assert.deepEqual([...b.p2p.links.keys()], [c.key]);
    await until("it has noticed", () => !a.p2p.links.has(b.key));
    await assert.rejects(a.p2p.dial(b.key, [b.address]), { errno: Errno.EACCES });
    await until("it is shown", () => errorsOf(b).includes("it is no member"));
  });
});
