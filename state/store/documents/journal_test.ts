import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { copyKey, hashOf, packRecord, type Record } from "../../record/mod.ts";
import { authorOf, documentOf, packPuts, ROOT } from "../../tree/mod.ts";
import { checkJournal, Journal } from "./journal.ts";
import { openDatabase } from "../schema.ts";

Deno.test("a record's extensions from a later version are stored and passed on unchanged", () => {
  const db = openDatabase(":memory:");
  const [own, other] = [1, 2].map((byte) => copyKey(new Uint8Array(32).fill(byte)));
  const [self, author] = [1, 2].map((byte) => authorOf(new Uint8Array(8).fill(byte)));
  const journal = new Journal(db, { author: self, key: own });
  journal.append(1, 1_800_000_000, [new Map()], [other.publicKey]);
  const record: Record = {
    author,
    number: 1,
    previous: new Uint8Array(32),
    time: 1_800_000_000,
    key: other.publicKey,
    vouches: [],
    seen: [],
    changes: new Map([[documentOf(ROOT), packPuts([])]]),
    extensions: new Map([[9, new Uint8Array([1, 2, 3])]]),
  };
  const hash = hashOf(record);
  const signed = { record, hash, signature: other.sign(hash) };
  journal.authors.accept(signed);
  journal.receive(2, 1_800_000_000, [signed]);
  const [, stored] = journal.after(0, 2);
  assertEquals(packRecord(stored), packRecord(signed));
  assertEquals([...checkJournal(db)], []);
  db.close();
});
