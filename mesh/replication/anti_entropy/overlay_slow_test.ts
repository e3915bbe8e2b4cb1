import assert from "node:assert/strict";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { flipStored } from "../../../state/testing/damaged_pack.ts";
import { until } from "../../../tests/support/slowness.ts";
import { overlayOf } from "../../network/overlay/mod.ts";
import { get, keyOf, names, type Node, openNode, put, withNodes } from "./testing/volumes.ts";
import type { AntiEntropyOptions } from "./anti_entropy.ts";
import { chooseContents } from "./choose_contents.ts";
import { writeUnconfirmed } from "./unconfirmed.ts";
import { refuseAsPaused } from "./wire/refuse_as_paused.ts";
import { noise } from "../../../tests/support/noise.ts";

const peerOf = (i: number) => ({ key: keyOf(i + 1), name: `node${i + 1}` });

/** Replicas that dial each other. They stand on a ring, in the order of their numbers. */
class Ring {
  readonly paused = new Set<number>();
  /** The open streams, each with its two ends as `0 1`. */
  readonly #streams = new Set<{ readonly ends: string; close(): void }>();

  constructor(readonly nodes: Node[], readonly folders: string[]) {}

  get streams(): string[] {
    return [...this.#streams].map(({ ends }) => ends).sort();
  }

  /** Opens a replica again, with an overlay. */
  async reopen(i: number, more: Partial<AntiEntropyOptions> = {}): Promise<void> {
    this.nodes[i].copies[Symbol.dispose]();
    await this.nodes[i].store.close();
    this.nodes[i] = await openNode(
      this.folders[i],
      i + 1,
      {},
      {
        ...more,
        overlay: {
          overlayOf: (keys) => overlayOf(keys, 2),
          written: () => 0,
          onLocalChange() {},
          connect: ({ name }) => Promise.resolve(this.#connect(i, Number(name.slice("node".length)) - 1)),
        },
      },
    );
  }

  introduce(i: number): void {
    this.nodes[i].copies.setHolders(this.nodes.flatMap((_, other) => other === i ? [] : [peerOf(other)]));
  }

  /** Closes all streams, as if they had been idle. */
  async rest(): Promise<void> {
    await until("no stream is open", () => {
      const { nodes } = this;
      const isQuiet = new Set(nodes.map(({ store }) => store.index.heads())).size === 1 &&
        nodes.every(({ copies }) => copies.peers().every(({ state }) => state !== "exchanging"));
      const count = this.#streams.size;
      if (isQuiet) { for (const stream of this.#streams) stream.close(); }
      return isQuiet && count === 0;
    }, 20_000);
  }

  #connect(from: number, to: number) {
    const [here, there] = duplexPair();
    const { copies } = this.nodes[to];
    const stream = { ends: [from, to].sort().join(" "), close: () => here.close() };
    this.#streams.add(stream);
    (this.paused.has(to) ? refuseAsPaused(there, copies.volume) : copies.meet(peerOf(from), there))
      .finally(() => this.#streams.delete(stream));
    return here;
  }
}

function withRing(count: number, act: (ring: Ring) => Promise<void>): Promise<void> {
  return withNodes(count, async (nodes, folders) => {
    const ring = new Ring(nodes, folders);
    for (const i of nodes.keys()) await ring.reopen(i);
    for (const i of nodes.keys()) ring.introduce(i);
    await act(ring);
  });
}

Deno.test("the first change after a rest starts the Workers of all copies ahead of their exchanges", async () => {
  await withRing(4, async (ring) => {
    const stores = ring.nodes.map(({ store }) => store);
    await ring.rest();
    await until("all Workers rest", () => {
      for (const { state } of stores) state.rest();
      return stores.every(({ state }) => state.isAsleep);
    });
    const woken = new Map<number, boolean>();
    stores.forEach(({ state }, i) => state.waking.subscribe((isLocal) => void woken.set(i, isLocal)));
    put(stores[0], "new", "text");
    await until("all have the file", () => stores.every((store) => get(store, "new") === "text"));
    assert.deepEqual(stores.map((_, i) => woken.get(i)), [true, false, false, false]);
  });
});

Deno.test("two replicas that dial each other at once keep one stream, and converge", async () => {
  await withRing(2, async (ring) => {
    for (let round = 1; round <= 3; round++) {
      await ring.rest();
      for (const [i, { store }] of ring.nodes.entries()) put(store, `${round} of ${i}`, "x");
      await Promise.all(ring.nodes.map(({ copies }) => copies.survey.run()));
      await until(
        "both have both",
        () => ring.nodes.every(({ store }) => names(store).length === 1 + 2 * round),
      );
      assert.deepEqual(ring.streams, ["0 1"]);
    }
    assert.deepEqual(ring.nodes.flatMap(({ troubles }) => troubles), []);
  });
});

Deno.test("on a ring without open streams, changes, surveys, reads, healing and confirmation reach the holder opposite", async (t) => {
  await withRing(4, async (ring) => {
    const { nodes, folders } = ring;
    const everywhere = (name: string, some = nodes) =>
      until(`${name} is everywhere`, () => some.every(({ store }) => names(store).includes(name)), 20_000);

    await t.step("a change passes through a neighbour", async () => {
      await ring.rest();
      put(nodes[0].store, "first", "1");
      await everywhere("first");
      assert.ok(!ring.streams.includes("0 2"), ring.streams.join());
    });

    await t.step("a survey asks every holder, and the last copy is known to be kept", async () => {
      await ring.rest();
      assert.deepEqual(nodes[0].copies.peers(), []);
      await until("all are equal", async () => {
        await nodes[0].copies.survey.run();
        return nodes[0].copies.peers().filter(({ state }) => state === "equal").length === 3;
      });
      await ring.rest();
      assert.ok(await nodes[0].copies.survey.ifKeptElsewhere(() => Promise.resolve()));
    });

    await t.step("a state is confirmed by an authority that is no neighbour", async () => {
      writeUnconfirmed(folders[0], { from: "node2", sinceMs: 0 });
      await ring.reopen(0, { isAuthority: ({ name }) => name === "node3" });
      assert.equal(nodes[0].copies.unconfirmed?.from, "node2");
      ring.introduce(0);
      await until("it is confirmed", () => nodes[0].copies.unconfirmed === undefined, 20_000);
    });

    for (const i of [1, 3]) await chooseContents(nodes[i].store, "on-demand");
    const large = noise(300_000, 1);
    const other = noise(300_000, 2);
    const contentOf = ({ store }: Node, name: string) =>
      store.index.node(store.index.edge(1, name)!.ino)!.content!;
    const lacks = (node: Node, name: string) => node.store.lacks(contentOf(node, name), 0, 300_000);

    await t.step("a whole copy between two on demand gets contents, and heals them", async () => {
      put(nodes[2].store, "large", large);
      await everywhere("large");
      await until("it has the contents", () => !lacks(nodes[0], "large"), 20_000);
      await ring.rest();
      flipStored(folders[0], large.subarray(0, 1000));
      const read = () => Promise.try(() => get(nodes[0].store, "large")).catch(() => undefined);
      assert.equal(await read(), undefined);
      await until("it is healed", async () => await read() === get(nodes[2].store, "large"), 20_000);
    });

    await t.step("a read finds the only holder that has the contents", async () => {
      await chooseContents(nodes[0].store, "on-demand");
      put(nodes[2].store, "other", other);
      await everywhere("other");
      // It has forgotten which holders are on demand.
      await ring.reopen(3);
      ring.introduce(3);
      const reading = nodes[3].store.fetch(
        contentOf(nodes[3], "other"),
        0,
        300_000,
        new AbortController().signal,
      );
      assert.ok(lacks(nodes[3], "other"));
      await reading;
      assert.ok(!lacks(nodes[3], "other"));
    });

    await t.step("a change goes round paused holders, which are known as such", async () => {
      await ring.rest();
      for (const i of [1, 3]) {
        ring.paused.add(i);
        nodes[i].copies.setHolders([]);
      }
      await ring.rest();
      put(nodes[0].store, "round", "1");
      await everywhere("round", [nodes[2]]);
      assert.deepEqual(nodes[0].copies.refusalOf(keyOf(2)), { isPaused: true });
      assert.ok(!names(nodes[1].store).includes("round"));
    });
    assert.deepEqual(nodes.flatMap(({ troubles }) => troubles), []);
  });
});
