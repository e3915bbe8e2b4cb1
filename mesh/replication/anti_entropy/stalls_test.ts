// The quick tier's round trip through a replica's connection.
import assert from "node:assert/strict";
import { skipTime } from "../../../tests/support/skip_time.ts";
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

Deno.test("an exchange that carries no message for 45 s is called silent while it still runs", async () => {
  await withNodes(2, async (nodes) => {
    const [a, b] = nodes;
    b.store.exchange = () => new Promise(() => {});
    put(a.store, "file", "contents");
    connect(nodes, 0, 1);
    await until("it runs", () => b.copies.peers()[0]?.state === "exchanging");
    assert.equal(b.copies.peers()[0].isSilent, undefined);
    using _wait = skipTime(46_000);
    assert.equal(b.copies.peers()[0].isSilent, true);
  });
});
