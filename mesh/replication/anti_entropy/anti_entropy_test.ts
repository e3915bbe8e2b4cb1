import assert from "node:assert/strict";
import { slow } from "../../../tests/support/form.ts";
import { until } from "../../../tests/support/slowness.ts";
import { flipStored } from "../../../state/testing/damaged_pack.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { verify } from "../../../state/worker/mod.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { connect, get, keyOf, names, openNode, put, withNodes } from "./testing/volumes.ts";
import { firstCopy } from "./first_copy/first_copy.ts";
import { noise } from "../../../tests/support/noise.ts";
import { nextSecond } from "../../../tests/support/clock_ticks.ts";

Deno.test("two replicas converge after concurrent edits, and again after each further change", async () => {
  await withNodes(2, async (nodes) => {
    const [a, b] = nodes.map(({ store }) => store);
    put(a, "of a", "1");
    put(b, "of b", "2");
    connect(nodes, 0, 1);
    await until("both have both", () => names(a).length === 3 && names(b).length === 3);
    for (let i = 0; i < 20; i++) {
      const [from, to] = i % 2 === 0 ? [a, b] : [b, a];
      put(from, `file ${i}`, `contents ${i}`);
      await until("it is on the other side", () => get(to, `file ${i}`) === `contents ${i}`);
    }
    assert.deepEqual(nodes.map(({ troubles }) => troubles), [[], []]);
  });
});

Deno.test("five replicas in a chain converge, whichever of them changes", async () => {
  await withNodes(5, async (nodes) => {
    for (let i = 1; i < nodes.length; i++) connect(nodes, i - 1, i);
    for (const [i, { store }] of nodes.entries()) put(store, `of ${i}`, `${i}`);
    await until("all have all", () => nodes.every(({ store }) => names(store).length === 6));
  });
});

Deno.test("a replica that is killed during a transfer resumes after its restart", async () => {
  await withNodes(2, async (nodes, folders) => {
    const [a, b] = nodes;
    for (let i = 0; i < 30; i++) put(a.store, `file ${i}`, noise(300_000, i));
    await a.store.caughtUp();
    const cut = connect(nodes, 0, 1);
    await until("something came", () => names(b.store).length > 3 || b.store.index.chunks.hasAbsent);
    b.copies[Symbol.dispose]();
    b.store.abandon();
    cut();
    assert.deepEqual(verify(folders[1]).problems, []);
    nodes[1] = await openNode(folders[1], 2);
    connect(nodes, 0, 1);
    await until("it has all", () => names(nodes[1].store).length === 31, 20_000);
    assert.equal(get(nodes[1].store, "file 29"), get(a.store, "file 29"));
  });
});

/** A journal that soon deletes nearly all records, even those that a silent replica lacks. */
const SHORT = { journal: { records: 4, bytes: 1_000_000 }, copies: { days: 0 } };

slow.test("replicas that were apart for longer than records are kept agree on a state transfer by themselves", async () => {
  for (const both of [false, true]) {
    await withNodes(2, async (nodes) => {
      const [a, b] = nodes.map(({ store }) => store);
      const cut = connect(nodes, 0, 1);
      put(a, "before", "1");
      await until("they are one", () => get(b, "before") === "1");
      cut();
      await until("they are apart", () => nodes.every(({ copies }) => copies.peers().length === 0));
      for (const [i, store] of [a, b].entries()) {
        put(store, `of ${i}`, `${i}`);
        await store.caughtUp();
        if (i === 1 && !both) break;
        await nextSecond();
        await store.collect();
        for (let count = 0; count < 12; count++) {
          put(store, "filler", `filler ${count}`);
          await store.caughtUp();
        }
      }
      connect(nodes, 0, 1);
      const has = (store: VolumeStore) => get(store, "of 0") === "0" && get(store, "of 1") === "1";
      await until("both have both", () => has(a) && has(b), 10_000);
      await until("they are one", () => a.index.heads() === b.index.heads(), 10_000);
      assert.deepEqual(names(a), names(b));
    }, SHORT);
  }
});

Deno.test("an on-demand replica fetches a file from its peer when it is read", async () => {
  await withNodes(
    1,
    async ([{ store, copies }], [folder]) => {
      put(store, "large", noise(5_000_000, 1));
      await store.caughtUp();
      const target = `${folder}-new`;
      const [here, there] = duplexPair();
      void copies.meet({ key: keyOf(2), name: "new" }, there);
      await firstCopy(here, { folder: target, volume: copies.volume, contents: "on-demand" });
      const node = await openNode(target, 2);
      connect([{ store, copies, troubles: [] }, node], 0, 1);
      const { content } = node.store.index.node(node.store.index.edge(1, "large")!.ino)!;
      assert.ok(node.store.lacks(content!, 0, 100));
      await until("they have met", () => node.copies.peers().length === 1);
      await node.store.fetch(content!, 0, 100, new AbortController().signal);
      assert.ok(!node.store.lacks(content!, 0, 100));
      node.copies[Symbol.dispose]();
      await node.store.close();
    },
    {},
    { mayAdmit: () => true },
  );
});

Deno.test("damaged contents that a read finds are healed from a peer", async () => {
  await withNodes(2, async (nodes, folders) => {
    const [{ store: a }, { store: b }] = nodes;
    connect(nodes, 0, 1);
    put(a, "file", noise(50_000, 9));
    await until("the other has it", () => names(b).includes("file"));
    flipStored(folders[1], noise(50_000, 9));
    const read = () => {
      try {
        return get(b, "file");
      } catch {
        return undefined;
      }
    };
    assert.equal(read(), undefined);
    await until("it is whole again", () => read() === get(a, "file"));
  });
});

Deno.test("Workers exit while nothing changes, and a change starts them on both sides", async () => {
  await withNodes(2, async (nodes) => {
    const [a, b] = nodes.map(({ store }) => store);
    connect(nodes, 0, 1);
    for (const [i, [from, to]] of [[a, b], [b, a]].entries()) {
      put(from, `file ${i}`, "x");
      await until("the other has it", () => get(to, `file ${i}`) === "x");
      await until("both rest", () => [a, b].every(({ state }) => state.worker === undefined));
    }
  }, { restMs: 200 });
});

Deno.test("closing a volume disconnects its peers, and its index is not read again", async () => {
  await withNodes(2, async (nodes, folders) => {
    const [a, b] = nodes;
    connect(nodes, 0, 1);
    put(a.store, "file", noise(2_000_000, 1));
    await until("something is under way", () => a.copies.peers().some(({ state }) => state === "exchanging"));
    await b.store.close();
    assert.ok(b.copies.isClosed);
    await until("the other one noticed", () => a.copies.peers().length === 0);
    nodes[1] = await openNode(folders[1], 2);
    connect(nodes, 0, 1);
    await until("it has it", () => names(nodes[1].store).includes("file"));
    assert.deepEqual(a.troubles, []);
  });
});

Deno.test("peers converge although they keep reconnecting, also before the old connection has ended", async () => {
  await withNodes(2, async (nodes) => {
    const [a, b] = nodes;
    for (let i = 0; i < 12; i++) {
      put(i % 2 === 0 ? a.store : b.store, `file ${i}`, noise(200_000, i));
      const cut = connect(nodes, 0, 1);
      await new Promise((done) => setTimeout(done, i * 10));
      if (i < 11) setTimeout(cut, i % 3 * 10);
    }
    await until("both have all", () => [a, b].every(({ store }) => names(store).length === 13), 10_000);
    assert.deepEqual([...a.troubles, ...b.troubles], []);
  });
});
