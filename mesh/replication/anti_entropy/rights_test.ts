import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Errno, errnoOf } from "../../../9p/mod.ts";
import { copyKey } from "../../../state/record/mod.ts";
import type { Rights, VolumeStore } from "../../../state/volume/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { connect, get, keyOf, names, type Node, openNode, put, withNodes } from "./testing/volumes.ts";

const keyIn = ({ index }: VolumeStore) =>
  Buffer.from(copyKey(index.meta("secret") as Uint8Array).publicKey).toString("hex");

/** The rights when only `changers`, indexes from 0, may write. */
const rightsOf = (nodes: readonly Node[], changers: readonly number[], self: number): Rights => ({
  isReader: !changers.includes(self),
  members: new Map(nodes.map(({ store }, i) => [keyIn(store), keyOf(i + 1)])),
  changers: new Set(changers.map((i) => keyOf(i + 1))),
});

Deno.test("a reader's illegal writes reach nobody, and it still receives the writes of others", async () => {
  await withNodes(3, async (nodes) => {
    const [a, b, reader] = nodes.map(({ store }) => store);
    // Each replica has its own key once it is opened. The reader's node does not enforce its rights.
    nodes[0].copies.allow(rightsOf(nodes, [0, 1], 0));
    nodes[1].copies.allow(rightsOf(nodes, [0, 1], 1));
    put(reader, "of the reader", "x");
    await reader.caughtUp();
    for (const [i, other] of [[0, 1], [0, 2], [1, 2]]) connect(nodes, i, other);
    put(a, "of a", "1");
    put(b, "of b", "2");
    await until(
      "all have what may be",
      () => [a, b, reader].every((store) => get(store, "of a") === "1" && get(store, "of b") === "2"),
    );
    assert.deepEqual([names(a), names(b)], [["of a", "of b", "shared"], ["of a", "of b", "shared"]]);
    // The reader becomes a writer.
    for (const i of [0, 1]) nodes[i].copies.allow(rightsOf(nodes, [0, 1, 2], i));
    await until("what it wrote is taken", () => names(a).length === 4 && names(b).length === 4);
  });
});

Deno.test("a reader's replica refuses writes of clients, writes no records, and admits no new replica", async () => {
  await withNodes(2, async (nodes, folders) => {
    const [a, reader] = nodes.map(({ store }) => store);
    for (const i of [0, 1]) nodes[i].copies.allow(rightsOf(nodes, [0], i));
    assert.throws(() => put(reader, "file", "x"), (thrown) => errnoOf(thrown) === Errno.EROFS);
    connect(nodes, 0, 1);
    for (let i = 0; i < 5; i++) {
      put(a, "file", `version ${i}`);
      await until("it has it", () => get(reader, "file") === `version ${i}`);
    }
    await reader.collect();
    await until("both are one", () => a.index.heads() === reader.index.heads());
    nodes[1].copies[Symbol.dispose]();
    await reader.close();
    // The rights hold after a restart, before the mesh has set them again.
    nodes[1] = await openNode(folders[1], 2);
    assert.throws(() => put(nodes[1].store, "file", "x"), (thrown) => errnoOf(thrown) === Errno.EROFS);
    nodes[1].store.allow(undefined);
    put(nodes[1].store, "file", "x");
  });
});

for (const sender of [0, 1]) {
  Deno.test(`a peer that keeps refusing the records of node${sender + 1} has failed until it takes them`, async () => {
    await withNodes(2, async (nodes) => {
      const refuser = 1 - sender;
      const peer = () => nodes[sender].copies.peers().at(0);
      nodes[refuser].copies.allow(rightsOf(nodes, [refuser], refuser));
      put(nodes[sender].store, "file", "x");
      connect(nodes, 0, 1);
      await until("the refusal is shown", () => peer()?.state === "failed");
      assert.match(peer()!.reason!, /refuses changes.*may not change this volume.*upgrade lux9 on node/);
      for (const i of [refuser, sender]) nodes[i].copies.allow(rightsOf(nodes, [0, 1], i));
      await until("both have the record", () => peer()!.hasSameRecords);
      assert.equal(peer()!.reason, undefined);
    });
  });
}
