import assert from "node:assert/strict";
import { automerge } from "../../automerge/mod.ts";
import { type DocId, ROOT } from "../../tree/mod.ts";
import { openDatabase } from "../schema.ts";
import { StoredDocuments } from "./stored_documents.ts";

/** How many of a directory's `count` shards are still cached after a transaction that changed them. */
function keptOf(count: number): number {
  using db = openDatabase(":memory:");
  const documents = new StoredDocuments(db, automerge);
  const shards = Array.from(
    { length: count },
    (_, i) => documents.create(`${ROOT}.${i.toString(16)}` as DocId),
  );
  documents.received(shards.map(({ id }) => id), 1);
  const kept = shards.filter((shard) => documents.get(shard.id) === shard).length;
  documents.free();
  return kept;
}

Deno.test("the shards of a large directory stay in memory between transactions, within a bound", () => {
  assert.equal(keptOf(272), 272);
  assert.equal(keptOf(400), 336);
});
