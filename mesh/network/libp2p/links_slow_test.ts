/** Links that die without a word, or that two processes claim. */
import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import { readExactly } from "../tls/mod.ts";
import { allowAll, testPeer } from "./testing/peers.ts";
import { Proxy } from "../connections/testing/proxy.ts";

Deno.test("P2p's links", async (t) => {
  await using a = testPeer({ beatMs: 1000 });
  await using b = testPeer({ beatMs: 1000 });
  allowAll(a, b);

  await t.step("a link that falls silent ends after three beats, and an idle one lives on", async () => {
    await using c = testPeer({ beatMs: 1000 });
    allowAll(a, b, c);
    await c.p2p.dial(a.key, [a.address]);
    await using cable = new Proxy(Number(b.address.split("!")[2]));
    await a.p2p.dial(b.key, [cable.address]);
    await until("both have the link", () => b.p2p.links.has(a.key));
    cable.pull();
    await until("both have noticed", () => a.unlinks.length + b.unlinks.length === 2, 20_000);
    const [{ reason }] = a.unlinks;
    assert.deepEqual(a.unlinks, [{ key: b.key, reason, isSilent: true }]);
    // A Worker on a loaded machine allows more beats.
    assert.ok(Number(/^It was silent for (\d+) ms$/.exec(reason)?.[1]) >= 3000, reason);
    assert.deepEqual(c.unlinks, []);
  });

  await t.step("two processes with one key are noticed", async () => {
    await b.p2p.dial(a.key, [a.address]);
    assert.deepEqual(a.twins, []);
    await using twin = testPeer({ secret: b.identity.pem });
    twin.p2p.allow([a.key]);
    await twin.p2p.dial(a.key, [a.address]);
    await until("it is noticed", () => a.twins.includes(b.key));
  });

  await t.step(
    "a stranger that stops in the handshake stays in the lobby, and is thrown out of it",
    async () => {
      using stranger = await Deno.connect({ hostname: "127.0.0.1", port: Number(a.address.split("!")[2]) });
      await stranger.write(new TextEncoder().encode("\x13/multistream/1.0.0\n"));
      const bytes = new Uint8Array(100);
      assert.equal(await stranger.read(bytes), 20);
      assert.equal(a.lobby.size, 1);
      a.lobby.closeAll();
      assert.equal(await stranger.read(bytes), null);
      await until("the lobby is empty", () => a.lobby.size === 0);
    },
  );

  await t.step("a stranger that proposes protocols without end is cut off", async () => {
    using stranger = await Deno.connect({ hostname: "127.0.0.1", port: Number(a.address.split("!")[2]) });
    await stranger.write(new TextEncoder().encode("\x13/multistream/1.0.0\n"));
    await readExactly(stranger, 20);
    const proposal = new TextEncoder().encode(`\x7f/${"x".repeat(125)}\n`);
    await assert.rejects(async () => {
      for (let i = 0; i < 200; i++) {
        await stranger.write(proposal);
        await readExactly(stranger, "\x03na\n".length);
      }
    });
  });
});
