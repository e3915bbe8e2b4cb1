import assert from "node:assert/strict";
import { jsonBytes } from "../../../lib/json.ts";
import { until } from "../../../tests/support/slowness.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { connect, get, keyOf, put, withNodes } from "./testing/volumes.ts";
import { packPeerFrame, PEER, PEER_PROTOCOL, type PeerFrame } from "./wire/peer_frames.ts";
import { noise } from "../../../tests/support/noise.ts";

const bytesOf = (...frames: PeerFrame[]) => frames.map(packPeerFrame);
const json = (kind: number, channel: number, value: unknown): PeerFrame => ({
  kind,
  channel,
  payload: jsonBytes(value),
});
const HEADS = `7-${"0".repeat(32)}`;

Deno.test("a protocol violation ends that connection, is reported with the peer's name, and does not affect other peers", async () => {
  await withNodes(2, async (nodes) => {
    const [{ store: a, copies, troubles }, { store: b }] = nodes;
    connect(nodes, 0, 1);
    const hello = json(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume: copies.volume });
    const long = new Uint8Array([255, 255, 255, 127, PEER.message, 0, 0, 0, 0]);
    const cases: [string, Uint8Array[], RegExp][] = [
      ["noise", [noise(5000, 1)], /A frame of/],
      ["silence", [], /^$/],
      ["no hello", bytesOf(json(PEER.known, 0, { has: HEADS })), /did not say hello/],
      ["another volume", bytesOf(json(PEER.hello, 0, { protocol: 1, volume: "x" })), /another volume/],
      ["another protocol", bytesOf(json(PEER.hello, 0, { protocol: 9, volume: "x" })), /update this node/],
      ["a long frame", [...bytesOf(hello), long], /2147483647 bytes/],
      ["text as JSON", bytesOf(hello, { kind: PEER.known, channel: 0, payload: noise(9, 1) }), /is invalid/],
      ["out of turn", bytesOf(hello, json(PEER.open, 2, { do: "sync", has: HEADS })), /out of turn/],
      ["this side's channel", bytesOf(hello, json(PEER.open, 1, { do: "fetch" })), /opened channel 1/],
      [
        "a word",
        bytesOf(hello, json(PEER.open, 2, { do: "conflicts" })),
        /is invalid/,
      ],
    ];
    for (const [i, [name, parts, reason]] of cases.entries()) {
      const [here, there] = duplexPair();
      const met = copies.meet({ key: keyOf(50 + i), name }, there);
      for (const part of parts) await here.write(part).catch(() => {});
      if (parts.length > 0) {
        await met;
        assert.match(troubles.at(-1) ?? "", reason, name);
      }
      put(a, `after ${name}`, name);
      await until("the other peer has it", () => get(b, `after ${name}`) === name);
      here.close();
      await met;
    }
    assert.equal(troubles.length, cases.length - 1);
  });
});

Deno.test("peers that open an exchange and then neither send nor read delay no other peer", async () => {
  await withNodes(2, async (nodes) => {
    const [{ store: a, copies }, { store: b }] = nodes;
    const ends: (() => void)[] = [];
    for (let i = 0; i < 6; i++) {
      const [here, there] = duplexPair();
      void copies.meet({ key: keyOf(50 + i), name: `still ${i}` }, there);
      // It claims other heads, so that an exchange with it begins.
      const hello = json(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume: copies.volume });
      for (const part of bytesOf(hello, json(PEER.known, 0, { has: HEADS }))) await here.write(part);
      ends.push(() => here.close());
    }
    await until(
      "exchanges with them go on",
      () => copies.peers().some(({ state }) => state === "exchanging"),
    );
    connect(nodes, 0, 1);
    put(a, "file", "contents");
    await until("the other peer has it", () => get(b, "file") === "contents", 8000);
    put(b, "back", "contents");
    await until("and this one what is changed there", () => get(a, "back") === "contents");
    for (const end of ends) end();
  });
});
