/** Members that misbehave: stock libp2p peers, which write gossipsub's messages as they like. */
import { generateKeyPair } from "@libp2p/crypto/keys";
import { gossipsub, StrictNoSign } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { until } from "../../../tests/support/slowness.ts";
import { type TestPeer, testPeer } from "./testing/peers.ts";
import { GOSSIP_BYTES_MAX } from "./mod.ts";
import { INVALID, MESSAGES } from "./worker/peer_score.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);

async function stockPeer() {
  const privateKey = await generateKeyPair("Ed25519");
  const libp2p = await createLibp2p({
    privateKey,
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false },
    services: { identify: identify(), pubsub: gossipsub({ globalSignaturePolicy: StrictNoSign }) },
  });
  const { pubsub } = libp2p.services;
  const router = pubsub as unknown as {
    sendRpc(peer: string, rpc: object): void;
    getMeshPeers(topic: string): string[];
  };
  const heard: string[] = [];
  pubsub.addEventListener("message", ({ detail }) => heard.push(new TextDecoder().decode(detail.data)));
  const key = privateKey.publicKey.raw.toHex();
  const send = (rpc: object) =>
    router.sendRpc(`${pubsub.getPeers()[0]}`, { subscriptions: [], messages: [], ...rpc });
  return {
    key,
    heard,
    send,
    say: (topic: string, ...texts: string[]) =>
      send({ messages: texts.map((text) => ({ topic, data: bytesOf(text) })) }),
    async connect(node: TestPeer) {
      for (const topic of ["news", "blocks"]) pubsub.subscribe(topic);
      await libp2p.dial(multiaddr(`/ip4/127.0.0.1/tcp/${node.address.split("!")[2]}`));
      await until("it is linked", () => node.p2p.links.get(key)?.speaks === "stock");
      await until(
        "it has grafted",
        () => router.getMeshPeers("blocks").length + router.getMeshPeers("news").length === 2,
      );
    },
    [Symbol.asyncDispose]: async () => await libp2p.stop(),
  };
}

Deno.test("P2p among stock peers", async (t) => {
  await using node = testPeer();
  await using honest = await stockPeer();
  await using relay = await stockPeer();
  await using liar = await stockPeer();
  await using flooder = await stockPeer();
  const peers = { honest, relay, liar, flooder };
  const allow = () => node.p2p.allow(Object.values(peers).map(({ key }) => key));
  let closedTo: string | undefined = relay.key;
  const news = node.listen("news");
  const blocks = node.listen("blocks", (key) => key !== closedTo);
  allow();
  await Promise.all(Object.values(peers).map((peer) => peer.connect(node)));
  const isReported = ({ key }: typeof honest, pattern: RegExp) =>
    node.reports.some((line) => line.startsWith(key) && pattern.test(line));
  const untilReported = (peer: typeof honest, pattern: RegExp) =>
    until(`${pattern}`, () => isReported(peer, pattern));
  /** Messages between two peers keep their order, so whatever was sent before has arrived or was dropped. */
  const flush = async (from: typeof honest, to: typeof honest) => {
    const mark = crypto.randomUUID();
    from.say("news", mark);
    await until("the mark has come", () => to.heard.includes(mark));
  };

  await t.step(
    "a closed topic is not published, forwarded or given on request, and takes no message",
    async () => {
      node.say("blocks", "block 1");
      honest.say("blocks", "block 2");
      await until(
        "an open member has both",
        () => liar.heard.includes("block 1") && liar.heard.includes("block 2"),
      );
      const idOf = (text: string) => createHash("sha256").update(`blocks\0${text}`).digest();
      const ask = (...texts: string[]) => ({
        control: { ihave: [], graft: [], prune: [], idontwant: [], iwant: [{ messageIDs: texts.map(idOf) }] },
      });
      // The node keeps a message for seconds only, so the request is repeated until it is seen to work for another member.
      let count = 2;
      await until("a request is answered", async () => {
        const text = `block ${++count}`;
        honest.say("blocks", text);
        await until("it has come", () => liar.heard.includes(text));
        relay.send(ask(text));
        await flush(relay, honest);
        honest.send(ask(text));
        await flush(honest, liar);
        await flush(liar, honest);
        return honest.heard.includes(text);
      });
      relay.say("blocks", "from the relay");
      await flush(relay, honest);
      await flush(honest, relay);
      assert.deepEqual(relay.heard.filter((text) => text.startsWith("block")), []);
      assert.ok(!blocks.includes("from the relay"));

      closedTo = undefined;
      allow();
      node.say("blocks", "for all");
      await until("another role gets it", () => relay.heard.includes("for all"));
    },
  );

  await t.step("invalid messages are not forwarded, and mute their sender", async () => {
    liar.send({ messages: [{ topic: "news", data: new Uint8Array(GOSSIP_BYTES_MAX + 1) }] });
    await untilReported(liar, /forwarded invalid gossip on the topic news: that was dropped/);
    liar.say("news", ...Array.from({ length: 10 * INVALID.burst }, (_, i) => `reject ${i}`));
    await untilReported(
      liar,
      /forwarded invalid gossip on the topic news: all its gossip is dropped for 60 s/,
    );
    liar.say("news", "from the liar");
    await flush(relay, honest);
    assert.ok(!news.includes("from the liar"));
    assert.deepEqual(honest.heard.filter((text) => /^(?:reject|\0)/.test(text)), []);
    assert.ok(node.p2p.links.has(liar.key));
  });

  await t.step("a flood is cut off, and others are still heard", async () => {
    let sent = 0;
    const start = performance.now();
    await until("the flooder is muted", () => {
      flooder.say("news", ...Array.from({ length: 4000 }, () => `ignore ${sent++}`));
      return isReported(flooder, /sent too much gossip.*all its gossip/);
    }, 60_000);
    await flush(honest, relay);
    const allowed = MESSAGES.burst + MESSAGES.rate * (performance.now() - start) / 1000;
    assert.ok(news.filter((text) => text.startsWith("ignore")).length <= allowed);
    assert.ok(node.reports.length < 10, node.reports.join("\n"));
  });

  await t.step("a frame above the limit is refused unread", async () => {
    relay.send({ messages: [{ topic: "news", data: new Uint8Array(3 * GOSSIP_BYTES_MAX) }] });
    await untilReported(relay, /forwarded invalid gossip: that was dropped/);
  });
});
