import assert from "node:assert/strict";
import { chunkIds } from "../chunks/mod.ts";
import { packMessage, unpackMessage } from "../sync/mod.ts";
import { type Holder, Swarm } from "./swarm.ts";

const idOf = chunkIds(new Uint8Array(32));
const CONTENTS = Array.from({ length: 5000 }, (_, i) => new TextEncoder().encode(`chunk ${i}`));
const CHUNKS = CONTENTS.map((bytes, offset) => ({ id: idOf(bytes), pack: 1, offset, length: bytes.length }));
const NUMBERS = new Map(CHUNKS.map(({ id }, i) => [String(id), i]));

/** A replica that answers `rate` chunks in each tick. */
class Copy implements Holder {
  readonly owed: Uint8Array[] = [];
  refused: string | undefined;

  constructor(readonly rate: number, readonly answer = (i: number): Uint8Array | undefined => CONTENTS[i]) {}

  send(message: Uint8Array): void {
    const want = unpackMessage(message);
    if (want.kind === "want") this.owed.push(...want.ids);
  }

  refuse(reason: string): void {
    this.refused = reason;
  }
}

/** The ticks until all chunks have arrived, correct and in order. */
function ticksWith(...copies: Copy[]): number {
  const came: Uint8Array[] = [];
  const swarm = new Swarm(CHUNKS, copies, idOf, (_, bytes) => came.push(bytes));
  let ticks = 0;
  for (; !swarm.advance(); ticks++) {
    assert.ok(ticks < 1000, "it stands still");
    for (const copy of copies) {
      const chunks = copy.owed.splice(0, copy.rate).map((id) => ({
        id,
        bytes: copy.answer(NUMBERS.get(String(id))!),
      }));
      if (chunks.length > 0) swarm.receive(copy, packMessage({ kind: "chunks", chunks }));
    }
  }
  assert.deepEqual(came, CONTENTS);
  return ticks;
}

Deno.test("Swarm: the speeds of copies add up", () => {
  assert.equal(ticksWith(new Copy(50)), 100);
  assert.ok(ticksWith(new Copy(50), new Copy(30), new Copy(20)) <= 53);
});

Deno.test("Swarm: a silent, a slow and a lying copy hold nothing up, and the liar is named", () => {
  const liar = new Copy(50, (i) => CONTENTS[i].toReversed());
  assert.ok(ticksWith(new Copy(0), new Copy(1), liar, new Copy(50)) <= 105);
  assert.match(liar.refused!, /damaged chunk/);
});

Deno.test("Swarm: copies that each have a part give the whole; a chunk that none has is an error", () => {
  const having = (has: (i: number) => boolean) => new Copy(100, (i) => has(i) ? CONTENTS[i] : undefined);
  ticksWith(having((i) => i % 2 === 0), having((i) => i % 2 === 1));
  assert.throws(
    () => ticksWith(having((i) => i !== 700), having((i) => i < 600)),
    /no connected replica has/,
  );
});
