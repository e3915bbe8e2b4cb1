/** Members that cannot reach each other, and a third one that both reach. */
import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import { newSecretKey } from "../../membership/mod.ts";
import { dialDirect, Identity } from "../tls/mod.ts";
import { echo, testNet } from "./testing/nets.ts";
import { tcpAddresses } from "./address_book.ts";

/** Starting libp2p takes long on a busy machine. */
const START_MS = 15_000;

Deno.test("connect: goes through a member that both are connected with, and ends with it", async () => {
  const quiet = { listen: [] };
  await using relay = testNet({ relay: true });
  await using a = testNet(quiet);
  await using b = testNet({ ...quiet, onStream: echo });
  for (const { net } of [a, b, relay]) net.allow([a.net.key, b.net.key, relay.net.key]);
  for (const { net } of [a, b]) net.learn(relay.net.key, relay.net.addresses());
  const toB = () => a.net.peers().find(({ key }) => key === b.net.key)!;
  await until("they are connected through the relay", () => toB().way === "relayed", START_MS);

  const duplex = await a.net.connect(b.net.key, "9p");
  await duplex.write(new TextEncoder().encode("hello"));
  const bytes = new Uint8Array(100);
  assert.equal(new TextDecoder().decode(bytes.subarray(0, (await duplex.read(bytes))!)), "hello");
  assert.equal(relay.streams.length, 0, "the relay takes what is not for it");
  assert.deepEqual((await a.net.netcheck()).relays, [relay.net.key]);

  // A member that b has removed is cut off, though the relay does not know of that.
  b.net.allow([relay.net.key]);
  assert.equal(await duplex.read(bytes), null);
  await until("a knows", () => toB().way === "away", START_MS);
  await assert.rejects(a.net.connect(b.net.key, "9p"));
});

Deno.test("netcheck: says at which addresses members reach this node, and which port they miss", async () => {
  await using a = testNet({ announce: ["tcp!127.0.0.1!1"] });
  await using b = testNet();
  const alone = await a.net.netcheck();
  assert.deepEqual([alone.reachable, alone.relays], [[], []]);
  const [address] = a.net.addresses();
  assert.equal(address.endsWith(`!${alone.forward}`), true);
  a.net.allow([b.net.key]);
  b.net.allow([a.net.key]);
  b.net.learn(a.net.key, [address]);
  await until("they are connected", () => a.net.peers()[0].way === "direct", START_MS);
  const { reachable, unreachable } = await a.net.netcheck();
  assert.deepEqual([reachable, unreachable], [[address], ["tcp!127.0.0.1!1"]]);
});

Deno.test("a call-back that comes too late is refused, and is no offence", async () => {
  await using a = testNet();
  const caller = new Identity(newSecretKey());
  a.net.allow([caller.key]);
  const [address] = tcpAddresses(a.net.addresses());
  for (const kind of [`back ${"0".repeat(32)}`, "nonsense"]) {
    const dial = dialDirect(caller, address, a.net.key, kind, AbortSignal.timeout(START_MS));
    await assert.rejects(dial, /no such kind/);
  }
  assert.deepEqual(a.reports, ["Refused a stream for nonsense: no such kind"]);
});

Deno.test("connect: a node whose inviter cannot be dialled joins through a relay", async () => {
  await using relay = testNet({ relay: true });
  await using inviter = testNet({ listen: [], onStream: echo });
  for (const { net } of [relay, inviter]) net.allow([relay.net.key, inviter.net.key]);
  inviter.net.learn(relay.net.key, relay.net.addresses());
  await until("they are connected", () => relay.net.peers()[0].way === "direct", START_MS);
  await using stranger = testNet({ listen: [] });
  const [address] = relay.net.addresses();
  stranger.net.learn(inviter.net.key, ["tcp!127.0.0.1!1", `${address}!${relay.net.key}`]);
  const duplex = await stranger.net.connect(inviter.net.key, "join");
  await duplex.write(new TextEncoder().encode("let me in"));
  const bytes = new Uint8Array(100);
  assert.equal(new TextDecoder().decode(bytes.subarray(0, (await duplex.read(bytes))!)), "let me in");
  assert.equal(relay.streams.length, 0);
  // A relay does not pass a stranger on to a non-member.
  stranger.net.learn("ab".repeat(32), [`${address}!${relay.net.key}`]);
  await assert.rejects(stranger.net.connect("ab".repeat(32), "join"), /no member/);
});

Deno.test("netcheck: without a member to try, a public address needs no forwarded port", async () => {
  await using a = testNet({ announce: ["tcp!vps.example.org!5641"] });
  const { forward, untried } = await a.net.netcheck();
  assert.deepEqual([forward, untried], [undefined, true]);
});
