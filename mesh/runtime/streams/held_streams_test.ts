import assert from "node:assert/strict";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { until } from "../../../tests/support/slowness.ts";
import type { Peer } from "../../network/connections/mod.ts";
import { twoMembers } from "../testing/members.ts";
import { type Carrier, HeldStreams } from "./held_streams.ts";
import { MemberStreams } from "./member_streams.ts";

/** Two members, the lower key first. `seen` is how each sees the other. */
function pair() {
  const seen: { -readonly [field in "way" | "isNeighbour" | "isLegacy"]: Peer[field] } = {
    way: "direct",
    isNeighbour: false,
    isLegacy: false,
  };
  const dials: string[] = [];
  const members = twoMembers().sort((a, b) => a.key < b.key ? -1 : 1);
  const streams = members.map((kept) =>
    new MemberStreams({
      kept,
      gossip: { subscribe: () => () => {}, publish() {} },
      isLegacy: () => false,
      about: () => ({ protocol: 1, version: "1", addresses: [] }),
      onAbout() {},
      onError() {},
    })
  );
  const [low, high] = members.map(({ key: own }, at) => {
    const other = members[1 - at].key;
    const held = new HeldStreams({
      own,
      streams: streams[at],
      peers: () => [{ key: other, since: 0, ...seen }],
      connect(_, carrier) {
        dials.push(`${at === 0 ? "low" : "high"} ${carrier}`);
        const [here, there] = duplexPair();
        void streams[1 - at].talk(own, there);
        return Promise.resolve(here);
      },
    });
    const need = (carrier?: Carrier) => held.need(new Map(carrier && [[other, carrier]]));
    return { held, other, streams: streams[at], need };
  });
  return {
    seen,
    dials,
    low,
    high,
    until: (isUp: boolean) =>
      until(`the stream is ${isUp}`, () => [low, high].every((end) => end.streams.has(end.other) === isUp)),
    [Symbol.dispose]() {
      for (const end of [low, high]) end.held.close();
      for (const end of [low, high]) end.streams.close();
    },
  };
}

Deno.test("HeldStreams: neighbours talk over libp2p, voters directly, and others only for a ping", async () => {
  using both = pair();
  const { seen, dials, low, high } = both;
  seen.isNeighbour = true;
  for (const end of [low, high]) end.need();
  await both.until(true);
  for (const end of [low, high]) end.held.move(end.other);
  await until("the stream has moved", () => dials.length === 2);
  await both.until(true);
  for (const end of [low, high]) end.need("direct");
  await until("the stream is replaced", () => dials.length === 3);
  await both.until(true);
  seen.isNeighbour = false;
  for (const end of [low, high]) end.need();
  await both.until(false);
  await Promise.all([high.held.open(high.other), high.held.open(high.other)]);
  assert.ok(await high.streams.ping(high.other, "low") >= 0);
  assert.deepEqual(dials, ["low libp2p", "low libp2p", "low direct", "high direct"]);
});

Deno.test("HeldStreams: the higher key dials if it alone needs the stream", async () => {
  using both = pair();
  both.high.need("libp2p");
  await both.until(true);
  both.high.need();
  await both.until(false);
  assert.deepEqual(both.dials, ["high libp2p"]);
});

Deno.test("MemberStreams: beats end a silent stream, and its pings with it", async () => {
  using both = pair();
  const { streams, other } = both.low;
  const talk = streams.talk(other, duplexPair()[0]);
  const ping = assert.rejects(streams.ping(other, "high"), /high is away/);
  for (let beat = 0; beat < 4; beat++) streams.beat(other, 3);
  await Promise.all([talk, ping]);
  assert.ok(!streams.has(other));
});
