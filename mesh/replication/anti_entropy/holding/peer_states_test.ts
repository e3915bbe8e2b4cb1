import assert from "node:assert/strict";
import { slow } from "../../../../tests/support/form.ts";
import { until } from "../../../../tests/support/slowness.ts";
import { duplexPair } from "../../../../lib/io/duplex_pair.ts";
import { connect, keyOf, type Node, openNode, put, withNodes } from "../testing/volumes.ts";
import { firstCopy } from "../first_copy/first_copy.ts";
import type { Holding } from "../wire/peer_frames.ts";
import { type PeerFacts, peerStates } from "./peer_states.ts";
import { noise } from "../../../../tests/support/noise.ts";

const NOTHING = { files: 0, bytes: 0 };
const SOME = { files: 1, bytes: 10 };
const WHOLE: Holding = { has: "5-a", contents: "whole", unsent: NOTHING, missing: NOTHING, hasAll: true };
const PARTIAL: Holding = { ...WHOLE, contents: "on-demand", missing: SOME, hasAll: false };

function peer(holding: Holding | undefined, has = "5-a"): PeerFacts {
  return { peer: { key: "", name: "" }, has, holding, isExchanging: false };
}

Deno.test("peerStates: equal only if this replica could be destroyed without a loss", () => {
  const cases: [string, Holding, PeerFacts[], string[]][] = [
    ["two whole copies", WHOLE, [peer(WHOLE)], ["equal"]],
    ["on demand here", PARTIAL, [peer(WHOLE)], ["equal"]],
    ["on demand there", WHOLE, [peer(PARTIAL)], ["differs"]],
    ["a third one has all", WHOLE, [peer(PARTIAL), peer(WHOLE)], ["equal", "equal"]],
    ["contents that nobody has", PARTIAL, [peer(PARTIAL)], ["differs"]],
    ["unsent here", { ...WHOLE, unsent: SOME }, [peer(WHOLE)], ["differs"]],
    ["unsent there", WHOLE, [peer({ ...WHOLE, unsent: SOME })], ["differs"]],
    ["no answer", WHOLE, [peer(undefined)], ["differs"]],
    ["an answer about older records", WHOLE, [peer({ ...WHOLE, has: "4-b" })], ["differs"]],
    ["the whole one is behind", WHOLE, [peer(PARTIAL), peer(WHOLE, "4-b")], ["differs", "differs"]],
  ];
  for (const [name, own, peers, states] of cases) {
    assert.deepEqual(peerStates(own, peers).map(({ state }) => state), states, name);
  }
});

async function allAre(state: string, count: number, { copies }: Node): Promise<boolean> {
  await copies.survey.run();
  return copies.peers().filter((one) => one.state === state && one.hasSameRecords).length === count;
}

Deno.test("AntiEntropy: contents count as kept elsewhere only if a peer has them, and two replicas never evict for each other", async () => {
  await withNodes(
    1,
    async ([server], [folder]) => {
      put(server.store, "shared", noise(1_000_000, 1));
      await server.store.caughtUp();
      const [here, there] = duplexPair();
      void server.copies.meet({ key: keyOf(2), name: "laptop" }, there);
      await firstCopy(here, { folder: `${folder}-new`, volume: server.copies.volume, contents: "on-demand" });
      const laptop = await openNode(`${folder}-new`, 2);
      try {
        const isKept = ({ copies }: Node) => copies.survey.ifKeptElsewhere(() => Promise.resolve());
        connect([server, laptop], 0, 1);
        await until("the laptop is equal", () => allAre("equal", 1, laptop));
        await until(
          "the server knows what it lacks",
          async () =>
            await allAre("differs", 1, server) && server.copies.peers()[0].holding?.missing?.files === 1,
        );
        assert.deepEqual(server.copies.peers()[0].holding?.missing, { files: 1, bytes: 1_000_000 });
        assert.deepEqual([await isKept(server), await isKept(laptop)], [false, true]);

        const { index } = laptop.store;
        const { content } = index.node(index.edge(1, "shared")!.ino)!;
        await laptop.store.fetch(content!, 0, 1_000_000, new AbortController().signal);
        await until("the server is equal, too", () => allAre("equal", 1, server));
        assert.ok(
          await server.copies.survey.ifKeptElsewhere(async () => assert.equal(await isKept(laptop), false)),
        );
      } finally {
        await laptop.store.close();
      }
    },
    {},
    { mayAdmit: () => true },
  );
});

slow.test("AntiEntropy: two replicas know that they are equal although both got the change from a third", async () => {
  await withNodes(3, async (nodes) => {
    for (const [a, b] of [[0, 1], [0, 2], [1, 2]]) connect(nodes, a, b);
    for (const [i, { store }] of nodes.entries()) {
      put(store, `of ${i}`, "x");
      await store.caughtUp();
      for (const node of nodes) await until("all are equal", () => allAre("equal", 2, node));
    }
  });
});
