import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import { connect, get, put, withNodes } from "./testing/volumes.ts";

Deno.test("an exchange whose store never gets ready is reported, and goes on over the next connection", async () => {
  await withNodes(
    2,
    async (nodes) => {
      const [a, b] = nodes;
      const { exchange } = b.store;
      b.store.exchange = () => new Promise(() => {});
      put(a.store, "file", "contents");
      connect(nodes, 0, 1);
      const errors = () => [...a.troubles, ...b.troubles].join("\n");
      await until("it is reported", () => /made no progress for \d+ s/.test(errors()));
      await until("the connection is closed", () => nodes.every(({ copies }) => copies.peers().length === 0));
      assert.equal(get(b.store, "file"), undefined);

      b.store.exchange = exchange;
      await until("it has arrived", () => {
        if (a.copies.peers().length === 0) connect(nodes, 0, 1);
        return get(b.store, "file") === "contents";
      }, 20_000);
    },
    {},
    { stallMs: 1000 },
  );
});
