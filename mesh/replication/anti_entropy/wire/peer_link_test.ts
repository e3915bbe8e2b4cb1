import assert from "node:assert/strict";
import { duplexPair } from "../../../../lib/io/duplex_pair.ts";
import { PEER } from "./peer_frames.ts";
import { PeerLink } from "./peer_link.ts";

Deno.test("PeerLink: keeps to its bandwidth limit, and sends frames in order", async () => {
  const [here, there] = duplexPair();
  const link = new PeerLink(here, () => 1_000_000);
  const other = new PeerLink(there);
  const startedMs = performance.now();
  const sizes = [100_000, 0, 200_000, 5];
  const sent = sizes.map((size, channel) =>
    link.send({ kind: PEER.message, channel, payload: new Uint8Array(size).fill(channel) })
  );
  const came: number[] = [];
  for await (const { channel, payload } of other.frames()) {
    assert.ok(payload.every((byte) => byte === channel));
    if (came.push(payload.byteLength) === sizes.length) break;
  }
  await Promise.all(sent);
  assert.deepEqual(came, sizes);
  const tookMs = performance.now() - startedMs;
  assert.ok(tookMs > 250, `300,000 bytes took ${tookMs} ms`);
  link.close();
});
