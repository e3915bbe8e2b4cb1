/** Messages from a faulty member to a replica with real storage. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { copyKey, hashOf, newCopyKey, packRecord, type SignedRecord } from "../record/mod.ts";
import { type Message, packMessage, unpackMessage } from "../sync/protocol/messages.ts";
import { authorBytes, authorOf } from "../tree/mod.ts";
import { DATABASE, FRAME, FrameReader, packFrame } from "../volume/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "./exchange_messages.ts";
import { Volume } from "../testing/volume_client.ts";

type Hello = Message & { kind: "hello" };
type Said = Parameters<typeof packMessage>[0];

/** Answers the replica's messages, and returns its final report. */
async function speak(
  volume: Volume,
  answer: (heard: Message) => readonly Said[],
  request: Partial<ExchangeRequest> = {},
): Promise<ExchangeEvent | undefined> {
  const exchange = await volume.store.exchange();
  const payload = new TextEncoder().encode(JSON.stringify({ do: "sync", ...request }));
  await exchange.write(packFrame({ kind: FRAME.word, payload }));
  const reader = new FrameReader();
  let event: ExchangeEvent | undefined;
  for (;;) {
    const bytes = await exchange.read(65_536, new AbortController().signal);
    if (bytes.byteLength === 0) break;
    for (const { kind, payload } of reader.add(bytes)) {
      if (kind === FRAME.word) {
        event = JSON.parse(new TextDecoder().decode(payload));
        continue;
      }
      for (const message of answer(unpackMessage(payload))) {
        try {
          await exchange.write(packFrame({ kind: FRAME.message, payload: packMessage(message) }));
        } catch {
          // The replica has ended the exchange.
        }
      }
    }
  }
  exchange.close();
  return event;
}

for (
  const [what, last] of [
    ["without a record", () => ({ kind: "records", records: [], isLast: true })],
    ["with a record that its author did not sign", (own, previous, number) => {
      const record = {
        author: own.author,
        number,
        previous,
        time: 1_700_000_000,
        vouches: [],
        seen: [],
        changes: new Map(),
      };
      const hash = hashOf(record);
      const forged: SignedRecord = { record, hash, signature: copyKey(newCopyKey()).sign(hash) };
      return { kind: "records", records: [packRecord(forged)], isLast: true };
    }],
    ["by saying so", (own, _, number) => {
      return { kind: "refuse", code: "fork", author: own.author, number, reason: "Two copies have one name" };
    }],
  ] as readonly [string, (own: Hello, previous: Uint8Array, number: number) => Said][]
) {
  Deno.test(`no peer makes a replica yield its branch ${what}: its writes keep their author`, async () => {
    const folder = await Deno.makeTempDir({ prefix: "lux9-liar-" });
    try {
      await using volume = await Volume.open(folder);
      for (const name of ["one", "two", "three"]) await volume.put(name, name);
      const { incarnation } = volume.store.status();
      const tree = volume.tree();
      let own: Hello | undefined;
      let isFound = false;
      const event = await speak(volume, (heard) => {
        if (heard.kind === "hello") {
          own = heard;
          const vector = new Map(heard.vector);
          const { number } = vector.get(own.author)!;
          // Lower than any hash.
          vector.set(own.author, { number, hash: new Uint8Array(32) });
          const author = authorOf(new Uint8Array(8).fill(9));
          return [{ ...heard, author, key: new Uint8Array(32).fill(1), vector }];
        }
        if (heard.kind !== "probe" || isFound) return [];
        isFound = true;
        const { author, vector } = own!;
        const { number } = vector.get(author)!;
        using db = new DatabaseSync(`${folder}/${DATABASE}`, { readOnly: true });
        const { hash } = db.prepare("SELECT hash FROM journal WHERE author = ? AND number = ?")
          .get(authorBytes(author), number - 1) as { hash: Uint8Array };
        const samples = [{ number: number - 1, hash }, { number, hash: new Uint8Array(32) }];
        return [{ kind: "probe", author, samples }, last(own!, hash, number)];
      });
      assert.ok(isFound && event && "ended" in event && event.ended?.kind === "fork", JSON.stringify(event));
      assert.deepEqual([event.ended.isExact, event.ended.isProven, event.next], [true, false, undefined]);
      assert.equal(volume.store.status().incarnation, incarnation);
      assert.deepEqual(volume.tree(), tree);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
}

Deno.test("a dry run ends even with nothing to send, when the peer has records that were refused before", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-liar-" });
  try {
    await using volume = await Volume.open(folder);
    await volume.put("file", "text");
    let timer: ReturnType<typeof setTimeout> | undefined;
    const event = await Promise.race([
      speak(volume, (heard) => {
        if (heard.kind !== "hello") return [];
        const author = authorOf(new Uint8Array(8).fill(9));
        const refused = [author, { number: 5, hash: new Uint8Array(32) }] as const;
        return [{ ...heard, author, vector: new Map([...heard.vector, refused]) }];
      }, { isDry: true }),
      new Promise<undefined>((done) => timer = setTimeout(() => done(undefined), 5000)),
    ]);
    clearTimeout(timer);
    assert.ok(event && "dry" in event, JSON.stringify(event));
    assert.deepEqual([event.dry.toSend, event.dry.toReceive], [0, 5]);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
