/** Which held link with an old member stays, and when it ends. */
import assert from "node:assert/strict";
import { jsonBytes } from "../../../lib/json.ts";
import { hear, ownClock, silent } from "../connections/presence/testing/streams.ts";
import { OpenStreams } from "../connections/presence/open_streams.ts";
import { Held, heldFrame } from "./held_frames.ts";
import { Pair } from "./pair.ts";

const BEAT_MS = 60_000;
const ABOUT = { addresses: [], seen: "", relays: false, others: {} };

function held(isRelayed = false, more: object = {}) {
  return silent(isRelayed, heldFrame(Held.About, jsonBytes({ ...ABOUT, ...more })));
}

function pairWithB(streams = new OpenStreams()): Pair & Disposable {
  const pair = new Pair("b", {
    own: "a",
    beatMs: BEAT_MS,
    streams,
    about: () => ABOUT,
    onAbout() {},
    onDecline() {},
    onChange() {},
    onTry: () => Promise.resolve([]),
    onCall: () => Promise.resolve(),
  });
  return Object.assign(pair, { [Symbol.dispose]: () => pair.close("The test is over") });
}

Deno.test("Pair: a direct link replaces a relayed one, and not the other way round", async () => {
  using pair = pairWithB();
  for (const [isRelayed, staysRelayed] of [[true, true], [false, false], [true, false]]) {
    await pair.adopt(held(isRelayed), "b");
    assert.equal(pair.link!.isRelayed, staysRelayed);
  }
});

Deno.test("Pair: a member that runs libp2p is never taken for old", async () => {
  using pair = pairWithB();
  const stream = held(false, { libp2p: true });
  const known = pair.adopt(stream, "b");
  assert.equal(pair.link, undefined);
  await known;
  assert.deepEqual([pair.link, stream.isClosed], [undefined, true]);
});

Deno.test("Pair: a dead link is kept alive neither by the member's new links nor for long by other streams", () => {
  using clock = ownClock();
  const streams = new OpenStreams();
  using pair = pairWithB(streams);
  const beats = (count: number, between: () => void) => {
    for (let i = 0; i < count; i++) {
      clock.ms += BEAT_MS;
      between();
      pair.beat();
    }
  };
  const dead = silent();
  pair.adopt(dead, "a");
  beats(4, () => pair.adopt(silent(), "b"));
  assert.equal(dead.isClosed, true);

  const crowded = silent();
  const bulk = silent();
  pair.adopt(crowded, "a");
  streams.add(bulk);
  beats(15, () => hear(bulk));
  assert.equal(crowded.isClosed, false, "its pings may wait behind the bulk");
  beats(10, () => hear(bulk));
  assert.deepEqual([crowded.isClosed, bulk.isClosed], [true, false]);
});

for (const how of ["is replaced", "ends"]) {
  Deno.test(`Pair: silent streams are doubted when their link ${how}`, async () => {
    const streams = new OpenStreams();
    using pair = pairWithB(streams);
    const dead = silent();
    const later = silent();
    await pair.adopt(held(), "b");
    streams.add(dead);
    if (how === "ends") pair.link!.close("It was reset");
    await pair.adopt(held(), "b");
    streams.add(later);
    streams.closeDoubted(Infinity);
    assert.deepEqual([dead.isClosed, later.isClosed], [true, false]);
  });
}
