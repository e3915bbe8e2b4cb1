import assert from "node:assert/strict";
import { allowAll, testPeer } from "./testing/peers.ts";

const ROUNDS = 40;

Deno.test("a connection that ends while streams are being opened on it does not end the Worker", async () => {
  await using a = testPeer();
  await using b = testPeer();
  for (const peer of [a, b]) peer.listen("news");
  for (let round = 0; round < ROUNDS; round++) {
    allowAll(a, b);
    const dials = [a.p2p.dial(b.key, [b.address]), b.p2p.dial(a.key, [a.address])];
    const dialled = Promise.allSettled(dials);
    await Promise.allSettled([Promise.race(dials)]);
    const opening = (async () => {
      for (let i = 0; i < 20; i++) (await a.p2p.open(b.key, "9p")).close();
    })();
    const opened = Promise.allSettled([opening]);
    await new Promise((done) => setTimeout(done, round % 10));
    b.p2p.allow([]);
    await Promise.all([dialled, opened]);
    assert.deepEqual([...a.reports, ...b.reports].filter((text) => text.includes("Worker ended")), []);
  }
});
