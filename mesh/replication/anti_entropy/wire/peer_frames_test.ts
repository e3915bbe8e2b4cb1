import assert from "node:assert/strict";
import { packHead, parseHello, PEER, PEER_FRAMES, PEER_PROTOCOL } from "./peer_frames.ts";

const headOf = (kind, byteLength, channel = 0) =>
  new DataView(packHead({ kind, channel, payload: { byteLength } }).buffer);

Deno.test("a frame's length and kind are checked before its payload is read", () => {
  for (const kind of Object.values(PEER)) {
    const bytesMax = kind === PEER.message ? 2 * 1024 * 1024 + 64 : 32 * 1024;
    assert.equal(PEER_FRAMES.payloadBytes(headOf(kind, bytesMax)), bytesMax);
    for (const bytes of [bytesMax + 1, 2 ** 32 - 1]) {
      assert.throws(() => PEER_FRAMES.payloadBytes(headOf(kind, bytes)), { code: "EINVAL" });
    }
    assert.deepEqual(PEER_FRAMES.frame(headOf(kind, 0, 70_000), "payload"), {
      kind,
      channel: 70_000,
      payload: "payload",
    });
  }
  for (const kind of [0, 255]) {
    assert.throws(() => PEER_FRAMES.payloadBytes(headOf(kind, 0)), { code: "EINVAL" });
  }
});

Deno.test("a peer must begin with a hello of this protocol for this volume", () => {
  const parse = (fields, kind = PEER.hello) => {
    const json = JSON.stringify({ protocol: PEER_PROTOCOL, volume: "v", ...fields });
    return parseHello({ kind, channel: 0, payload: new TextEncoder().encode(json) }, "v");
  };
  assert.deepEqual(parse({ ofLaterRelease: 1 }), { protocol: PEER_PROTOCOL, volume: "v", isNew: false });
  assert.throws(() => parse({}, PEER.known), { code: "EINVAL" });
  for (const fields of [{ volume: "w" }, { protocol: 0 }, { protocol: PEER_PROTOCOL + 1 }, { has: "1-x" }]) {
    assert.throws(() => parse(fields), { code: "EINVAL" });
  }
});
