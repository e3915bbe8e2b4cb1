/** Nodes with real libp2p on the loopback: who is there, and with whom each keeps a link. */
import assert from "node:assert/strict";
import { parseAddress } from "../../../9p/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { newSecretKey } from "../../membership/mod.ts";
import { Identity } from "../tls/mod.ts";
import { echo, introduce, type TestNet, testNet } from "./testing/nets.ts";
import { Proxy } from "./testing/proxy.ts";
import type { Net, Peer } from "./mod.ts";

const WAIT_MS = 20_000;
/** Lost neighbours must be replaced within three beats, on a busy machine too. */
const RING_BEAT_MS = 3000;
const portOf = (net: Net) => (parseAddress(net.addresses()[0]) as { port: number }).port;
const neighboursOf = (net: Net) =>
  net.peers().filter(({ isNeighbour }) => isNeighbour).map(({ key }) => key).sort();

Deno.test("a ring of five", async (t) => {
  await using stack = new AsyncDisposableStack();
  const events: (Peer & { at: string })[] = [];
  const nodes: TestNet[] = [];
  for (let i = 0; i < 5; i++) {
    const onPeer = (peer: Peer) => events.push({ ...peer, at: node.net.key });
    const node: TestNet = stack.use(
      testNet({ degree: 2, beatMs: RING_BEAT_MS, about: { version: "7" }, onStream: echo, onPeer }),
    );
    nodes.push(node);
  }
  nodes.sort((a, b) => a.net.key < b.net.key ? -1 : 1);
  const nets = nodes.map(({ net }) => net);
  const [a, b, c, d, e] = nets;
  const isRing = (ring: Net[]) =>
    ring.every((net, i) =>
      net.peers().filter(({ way }) => way !== "away").length === ring.length - 1 &&
      neighboursOf(net).join() === [ring.at(i - 1)!.key, ring[(i + 1) % ring.length].key].sort().join()
    );

  await t.step("forms from one known address, and each node sees all others", async () => {
    for (const net of nets) net.allow(nets.map(({ key }) => key));
    for (const net of nets) net.learn(b.key, b.addresses());
    await until("it is a ring", () => isRing(nets), WAIT_MS);
    await until("a neighbour's round trip is known", () => a.peer(b.key)!.latencyMs !== undefined, WAIT_MS);
    assert.deepEqual(a.about(c.key), { version: "7" });
  });

  await t.step("a route to a member that is no neighbour is claimed only when it was tried", async () => {
    const far = nets.flatMap((net) => net.peers()).filter(({ isUnchecked }) => isUnchecked);
    assert.ok(
      far.every(({ way, isNeighbour, latencyMs }) => way === "relayed" && !isNeighbour && !latencyMs),
    );
    await Promise.all(nets.map((net) => net.checkWays()));
    assert.ok(
      nets.flatMap((net) => net.peers()).every(({ way, isUnchecked }) => way === "direct" && !isUnchecked),
    );
  });

  await t.step("gossip reaches all, and a forged record is reported", async () => {
    const heard = new Set<Net>();
    for (const net of nets) net.gossip.subscribe("news", { validate: () => (heard.add(net), "accept") });
    await until("all have heard", () => {
      a.gossip.publish("news", crypto.getRandomValues(new Uint8Array(8)));
      return new Promise((done) => setTimeout(() => done(heard.size === 4), 200));
    }, WAIT_MS);
    a.gossip.publish("presence", new Uint8Array(100));
    await until(
      "b says so",
      () => nodes[1].reports.some((text) => /presence record .* malformed/.test(text)),
    );
  });

  await t.step("a node that loses both neighbours finds others, and keeps its stream", async () => {
    const stream = await a.connect(c.key, "9p");
    events.length = 0;
    await Promise.all([b.close(), e.close()]);
    await until("the rest is a ring", () => isRing([a, c, d]), WAIT_MS);
    await stream.write(Uint8Array.of(1));
    assert.equal(await stream.read(new Uint8Array(1)), 1);
    const away = events.filter(({ way, at }) => way === "away" && at !== b.key && at !== e.key);
    assert.deepEqual(new Set(away.map(({ key }) => key)), new Set([b.key, e.key]));
    assert.match(nodes[0].reports.join("\n"), /All neighbours were lost at once/);
  });
});

Deno.test("links that are not needed end, also while other members are away", async () => {
  await using stack = new AsyncDisposableStack();
  const nets: Net[] = [];
  for (let i = 0; i < 5; i++) {
    nets.push(stack.use(testNet({ degree: 2, beatMs: 300, relay: true })).net);
  }
  const absent = Array.from({ length: 12 }, () => new Identity(newSecretKey()).key);
  for (const net of nets) net.allow([...nets.map(({ key }) => key), ...absent]);
  // All begin with a link to the first, which is not everybody's neighbour.
  for (const net of nets) net.learn(nets[0].key, nets[0].addresses());
  const linksOf = (net: Net) => net.peers().filter(({ latencyMs }) => latencyMs !== undefined).length;
  const isRing = () => nets.every((net) => neighboursOf(net).length === 2 && linksOf(net) === 2);
  await until("only neighbours are linked", isRing, WAIT_MS);
});

Deno.test("two members", async (t) => {
  const secret = newSecretKey();
  await using a = testNet({ listen: [] });
  let b = testNet({ secret });
  await using _b = { [Symbol.asyncDispose]: () => b.net.close() };
  const { key } = b.net;
  const port = portOf(b.net);
  const comesTo = (way: string) => until(`b is ${way}`, () => a.net.peer(key)!.way === way, WAIT_MS);
  introduce(a.net, b.net);
  await comesTo("direct");

  await t.step("a member that has restarted is found at its address, and is no twin", async () => {
    await b.net.close();
    await comesTo("away");
    b = testNet({ secret, listen: [`tcp!127.0.0.1!${port}`] });
    b.net.allow([a.net.key]);
    await comesTo("direct");
    assert.equal(a.net.twins().size, 0);
  });

  await t.step("a connection that hangs ends all streams, and comes back", async () => {
    await using proxy = new Proxy(portOf(b.net));
    await using c = testNet({ listen: [] });
    b.net.allow([a.net.key, c.net.key]);
    c.net.allow([key]);
    c.net.learn(key, [proxy.address]);
    await until("they are connected", () => c.net.peer(key)!.way === "direct", WAIT_MS);
    const reading = (await c.net.connect(key, "9p")).read(new Uint8Array(10));
    proxy.pull();
    assert.equal(await reading, null);
    proxy.plug();
    await until("they are connected again", () => c.net.peer(key)!.latencyMs !== undefined, WAIT_MS);
  });

  await t.step("two processes with one key are reported to both, and to the others", async () => {
    await using copy = testNet({ secret });
    await using c = testNet();
    for (const { net } of [a, b, c, copy]) net.allow([a.net.key, key, c.net.key]);
    for (const { net } of [a, copy]) net.learn(c.net.key, c.net.addresses());
    await until("all know", () => [a, b, c, copy].every(({ net }) => net.twins().has(key)), 30_000);
    assert.equal(a.net.twins().size, 1);
  });
});
