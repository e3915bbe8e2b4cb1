import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { realDisk } from "../../../state/disk/mod.ts";
import { DatabaseGuard } from "../../../state/guard/mod.ts";
import { xattrSum } from "../../../state/store/mod.ts";
import { DATABASE } from "../../../state/volume/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { connect, get, keyOf, openNode, put, withNodes } from "./testing/volumes.ts";
import { firstCopy } from "./first_copy/first_copy.ts";

/** Alters the state as a dishonest member would, leaving records and signatures intact. */
function forge(folder: string): void {
  const db = new DatabaseSync(`${folder}/${DATABASE}`);
  const { ino } = db.prepare("SELECT ino FROM edge WHERE name = 'file 1'").get() as { ino: number };
  const name = "user.forged";
  const value = new Uint8Array([1]);
  db.prepare("INSERT INTO xattr(ino, name, value, since, sum) VALUES(?, ?, ?, 1, ?)")
    .run(ino, name, value, xattrSum(ino, name, value));
  db.close();
  using guard = new DatabaseGuard(realDisk(folder));
  guard.isCleanlyClosed(Infinity);
  guard.rebuild();
}

Deno.test("a first copy from an ordinary member is compared with the sharer's tree, and a forged one is detected", async () => {
  for (const isForged of [false, true]) {
    await withNodes(
      1,
      async (nodes, [folder]) => {
        const [{ store, copies }] = nodes;
        for (let i = 0; i < 5; i++) put(store, `file ${i}`, `contents ${i}`);
        await store.caughtUp();
        const target = `${folder}-new`;
        const [here, there] = duplexPair();
        void copies.meet({ key: keyOf(2), name: "node2" }, there);
        await firstCopy(here, { folder: target, volume: copies.volume, unconfirmedFrom: "node9" });
        if (isForged) forge(target);
        const node = await openNode(target, 2, {}, { isAuthority: ({ name }) => name === "node1" });
        nodes.push(node);
        assert.equal(node.copies.unconfirmed?.from, "node9");
        connect(nodes, 0, 1);
        put(store, "later", "x");
        await until("they are one", () => get(node.store, "later") === "x");
        if (isForged) {
          await until("it is denied", () => node.copies.unconfirmed?.deniedBy === "node1", 15_000);
          assert.match(node.troubles.join(), /came from node9, and node1 has something else/);
        } else await until("it is confirmed", () => node.copies.unconfirmed === undefined, 15_000);
      },
      {},
      { mayAdmit: () => true },
    );
  }
});
