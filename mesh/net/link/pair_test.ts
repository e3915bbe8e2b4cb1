/** How two members stay connected when links end, hang or are duplicated. */
import assert from "node:assert/strict";
import { parseAddress } from "../../../9p/mod.ts";
import { Subscribers } from "../../../os/mod.ts";
import { assertTook, until } from "../../../tests/slowness.ts";
import { newSecretKey } from "../../member/mod.ts";
import type { MemberStream } from "../../tls/mod.ts";
import { introduce, testNet } from "../_nets.ts";
import { Proxy } from "../_proxy.ts";
import type { Net, Peer } from "../mod.ts";
import { Pair } from "./pair.ts";

const BEAT_MS = 50;
const portOf = (net: Net) => (parseAddress(net.addresses()[0]) as { port: number }).port;
const wayTo = (net: Net, other: Net) => net.peers().find(({ key }) => key === other.key)?.way;

Deno.test("members connect by themselves, once, and tell each other the addresses of a third", async () => {
  const seen: Peer[] = [];
  await using a = await testNet({ beatMs: BEAT_MS, onPeer: (peer) => seen.push(peer) });
  await using b = await testNet({ beatMs: BEAT_MS });
  await using c = await testNet({ beatMs: BEAT_MS });
  const keys = [a, b, c].map(({ net }) => net.key);
  for (const { net } of [a, b, c]) net.allow(keys);
  // Only b knows where the others are.
  b.net.learn(a.net.key, a.net.addresses());
  b.net.learn(c.net.key, c.net.addresses());
  await until(
    "all are connected",
    () =>
      [a, b, c].every(({ net }) =>
        net.peers().length === 2 && net.peers().every(({ way }) => way === "direct")
      ),
  );
  await until("it is known how long an answer takes", () => a.net.peers()[0].latencyMs !== undefined);
  assert.equal(seen.filter(({ way }) => way === "direct").length, 2);
});

Deno.test("a connection that hangs is noticed within three beats, ends all streams, and comes back", async () => {
  await using a = await testNet({ beatMs: BEAT_MS });
  await using b = await testNet({ beatMs: BEAT_MS, listen: ["tcp!127.0.0.1!0"] });
  await using proxy = new Proxy(portOf(b.net));
  for (const { net } of [a, b]) net.allow([a.net.key, b.net.key]);
  a.net.learn(b.net.key, [proxy.address]);
  await until("they are connected", () => wayTo(a.net, b.net) === "direct");
  const duplex = await a.net.connect(b.net.key, "9p");
  const reading = duplex.read(new Uint8Array(10));
  const start = performance.now();
  proxy.pull();
  assert.equal(await reading, null);
  assertTook(performance.now() - start, 6 * BEAT_MS + 100, "noticing");
  assert.equal(wayTo(a.net, b.net), "away");
  assert.match(a.net.peers()[0].reason!, /Nothing came for \d+ ms/);
  proxy.plug();
  await until("they are connected again", () => wayTo(a.net, b.net) === "direct");
});

/** A stream that says nothing. */
function silent(isRelayed: boolean): MemberStream {
  const ended = Promise.withResolvers<null>();
  const stream: MemberStream & { isClosed: boolean } = {
    address: isRelayed ? "relayed" : "tcp!127.0.0.1!1",
    isRelayed,
    isClosed: false,
    heardAt: performance.now(),
    closed: new Subscribers(),
    read: () => ended.promise,
    write: (bytes: Uint8Array) => Promise.resolve(bytes.length),
    close() {
      if (this.isClosed) return;
      this.isClosed = true;
      ended.resolve(null);
      this.closed.emit();
    },
  };
  return stream;
}

Deno.test("Pair: a direct link replaces a relayed one, and relayed streams are closed once they are idle", async () => {
  const ways: string[] = [];
  const about = { addresses: [], seen: "", relays: false, others: {} };
  const tried: boolean[] = [];
  const pair = new Pair("b", {
    own: "a",
    beatMs: 60_000,
    dial: (_signal, onlyDirect) => Promise.reject(tried.push(onlyDirect)),
    about: () => about,
    onAbout() {},
    onTry: () => Promise.resolve([]),
    onCall: () => Promise.resolve(),
    onDecline() {},
    onPeer: ({ way }) => ways.push(way),
  });
  pair.adopt(silent(true), "b");
  const using = silent(true);
  pair.streams.add(using);
  pair.beat();
  assert.equal(using.isClosed, false);
  await until("a direct way is looked for", () => tried.includes(true));
  pair.adopt(silent(false), "b");
  assert.deepEqual([pair.peer.way, ways], ["direct", ["relayed", "direct"]]);
  pair.beat();
  assert.equal(using.isClosed, false, "it has just been used");
  Object.assign(using, { heardAt: performance.now() - 61_000 });
  pair.beat();
  assert.equal(using.isClosed, true);
  // A second relayed link is no better than the current one.
  const late = silent(true);
  pair.adopt(late, "b");
  assert.equal(pair.peer.way, "direct");
  pair.close("The test is over");
  assert.equal(late.isClosed, true);
});

function quietPair(beatMs: number): Pair & Disposable {
  const pair = new Pair("b", {
    own: "a",
    beatMs,
    dial: () => new Promise(() => {}),
    about: () => ({ addresses: [], seen: "", relays: false, others: {} }),
    ...{ onAbout() {}, onDecline() {}, onPeer() {} },
    onTry: () => Promise.resolve([]),
    onCall: () => Promise.resolve(),
  });
  return Object.assign(pair, { [Symbol.dispose]: () => pair.close("The test is over") });
}

/** Lets beats pass on a clock of the test's own; `between` runs before each. */
function beats(pair: Pair, clock: { ms: number }, count: number, between: () => void): void {
  for (let i = 0; i < count; i++) {
    clock.ms += pair.options.beatMs;
    between();
    pair.beat();
  }
}

function ownClock(): { ms: number } & Disposable {
  const { now } = performance;
  const clock = { ms: performance.now(), [Symbol.dispose]: () => void (performance.now = now) };
  performance.now = () => clock.ms;
  return clock;
}

const hear = (stream: MemberStream) => Object.assign(stream, { heardAt: performance.now() });

Deno.test("Pair: a dead link is kept alive neither by the member's new links nor for long by other streams", () => {
  using clock = ownClock();
  using pair = quietPair(60_000);
  const dead = silent(false);
  pair.adopt(dead, "a");
  beats(pair, clock, 4, () => pair.adopt(silent(false), "b"));
  assert.equal(dead.isClosed, true);

  const [crowded, bulk] = [silent(false), silent(false)];
  pair.adopt(crowded, "a");
  pair.streams.add(bulk);
  beats(pair, clock, 15, () => hear(bulk));
  assert.equal(crowded.isClosed, false, "its pings may wait behind the bulk");
  beats(pair, clock, 10, () => hear(bulk));
  assert.deepEqual([crowded.isClosed, bulk.isClosed], [true, false]);
});

for (const how of ["is replaced", "ends"]) {
  Deno.test(`Pair: streams that stay silent after their link ${how} end, although there is a new link`, () => {
    using clock = ownClock();
    using pair = quietPair(60_000);
    const [dead, moving, link, later] = Array.from({ length: 4 }, () => silent(false));
    pair.adopt(silent(false), "b");
    pair.streams.add(dead).add(moving);
    if (how === "ends") pair.link!.close("It was reset");
    pair.adopt(link, "b");
    pair.streams.add(later);
    beats(pair, clock, 1, () => hear(moving));
    beats(pair, clock, 4, () => hear(link));
    assert.deepEqual([dead, moving, link, later].map(({ isClosed }) => isClosed), [
      true,
      false,
      false,
      false,
    ]);
  });
}

Deno.test("two processes with one key are reported to all members, and to both of them", async () => {
  const secrets = [newSecretKey(), newSecretKey()];
  // Which link stays depends on the order of the keys.
  for (const [own, secret] of [secrets, secrets.toReversed()]) {
    await using a = await testNet({ beatMs: 300, secret: own });
    await using b = await testNet({ beatMs: 300, secret });
    introduce(a.net, b.net);
    await until("they are connected", () => wayTo(a.net, b.net) === "direct");
    assert.equal(a.net.twins().size, 0);
    await using copy = await testNet({ beatMs: 300, secret });
    copy.net.allow([a.net.key]);
    copy.net.learn(a.net.key, a.net.addresses());
    await until("all know", () => [a, b, copy].every(({ net }) => net.twins().has(b.net.key)), 30_000);
    assert.equal(a.net.twins().size, 1);
  }
});

Deno.test("a member that was away is found at its old address, whichever side dials first", async () => {
  await using a = await testNet({ beatMs: BEAT_MS });
  const secret = newSecretKey();
  let b = await testNet({ beatMs: BEAT_MS, secret });
  const port = portOf(b.net);
  introduce(a.net, b.net);
  for (let i = 0; i < 3; i++) {
    await until("they are connected", () => wayTo(a.net, b.net) === "direct");
    await b.net.close();
    await until("a knows", () => wayTo(a.net, b.net) === "away", 1000);
    b = await testNet({ beatMs: BEAT_MS, secret, listen: [`tcp!127.0.0.1!${port}`] });
    b.net.allow([a.net.key]);
  }
  await until("they are connected", () => wayTo(a.net, b.net) === "direct");
  assert.equal(a.net.twins().size, 0, "restarts are no twins");
  await b.net.close();
});
