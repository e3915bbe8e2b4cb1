/** When a member whose link has ended is away, and what becomes of its streams. */
import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import type { Link } from "../../libp2p/mod.ts";
import { hear, ownClock, silent } from "./testing/streams.ts";
import { Contact } from "./contact.ts";

const BEAT_MS = 60_000;
const DIRECT: Link = { key: "b", address: "tcp!127.0.0.1!1", isDialler: true, speaks: "node" };
const CLOSED = { isSilent: false, isDialable: true, isMeant: false };

/** A neighbour with a link and an idle stream. */
function neighbour(answers: boolean, link: Link = DIRECT) {
  const clock = ownClock();
  const contact: Contact = new Contact("b", {
    beatMs: BEAT_MS,
    isSecond: true,
    onChange() {},
    dial: () => new Promise(() => {}),
    probe: () =>
      answers ? Promise.resolve(contact.heard()) : Promise.reject(new NineError("EHOSTUNREACH", "No")),
  });
  const stream = silent(link.relay !== undefined);
  contact.linked(link);
  contact.streams.add(stream);
  const way = () => (contact.place({ isReached: true, isWanted: true }), contact.peer.way);
  way();
  clock.ms++;
  return {
    contact,
    stream,
    way,
    async beats(count: number, between?: () => void) {
      for (let i = 0; i < count; i++) {
        await new Promise((done) => setTimeout(done));
        clock.ms += BEAT_MS;
        between?.();
        contact.beat(clock.ms, -Infinity);
        way();
      }
    },
    [Symbol.dispose]: () => (contact.close(), clock[Symbol.dispose]()),
  };
}

Deno.test("Contact: a member whose main isolate answers is there without its link, but not for ever", async () => {
  using b = neighbour(true);
  b.contact.unlinked("The Worker ended", CLOSED);
  await b.beats(15);
  assert.deepEqual([b.way(), b.contact.isNeighbour, b.stream.isClosed], ["direct", true, false]);
  await b.beats(10);
  assert.deepEqual([b.way(), b.contact.peer.reason], ["away", "The Worker ended"]);
});

Deno.test("Contact: a member whose port is closed is away at once, one behind a router after three beats", async () => {
  for (const isDialable of [true, false]) {
    using b = neighbour(false);
    b.contact.unlinked("It hung up", { ...CLOSED, isDialable });
    await b.beats(1);
    assert.equal(b.way(), isDialable ? "away" : "direct");
    await b.beats(4);
    assert.deepEqual([b.way(), b.stream.isClosed], ["away", true]);
  }
});

Deno.test("Contact: a silent link ends all streams at once, unless one of them moves", async () => {
  for (const moves of [false, true]) {
    using b = neighbour(false);
    await b.beats(3, () => moves && hear(b.stream));
    b.contact.unlinked("Nothing came", { ...CLOSED, isSilent: true, isDialable: false });
    assert.deepEqual([b.way(), b.stream.isClosed], moves ? ["direct", false] : ["away", true]);
  }
});

Deno.test("Contact: relayed streams are closed once they are idle beside a direct link", async () => {
  using b = neighbour(true, { ...DIRECT, address: "relayed", relay: "c" });
  await b.beats(2);
  assert.deepEqual([b.way(), b.stream.isClosed], ["relayed", false]);
  b.contact.linked(DIRECT);
  await b.beats(2, () => hear(b.stream));
  assert.deepEqual([b.way(), b.stream.isClosed], ["direct", false]);
  await b.beats(2);
  assert.equal(b.stream.isClosed, true);
});

Deno.test("Contact: a stock libp2p peer is no neighbour, and is not there for streams", () => {
  using b = neighbour(true, { ...DIRECT, speaks: "stock" });
  assert.deepEqual([b.way(), b.contact.isEdge, b.contact.isNeighbour], ["away", false, false]);
  assert.match(b.contact.peer.reason!, /no Lux9 node/);
});
