import assert from "node:assert/strict";
import { copyKey, packSeen } from "../record/mod.ts";
import { believedSec, Journal, openDatabase, RecordTimes, ReplicaRows } from "../store/mod.ts";
import { packStatement, sign } from "../sync/mod.ts";
import { authorBytes, authorOf } from "../tree/mod.ts";
import { ReplicaProgress } from "./replica_progress.ts";

const DAY = 24 * 3600;
const START = Date.parse("2027-01-01T12:00:00Z") / 1000;

Deno.test("a clock that is years ahead for some days drops no replica, and a correct one does after half a year", () => {
  const db = openDatabase(":memory:");
  const [own, other] = [1, 2].map((byte) => copyKey(new Uint8Array(32).fill(byte)));
  const [author, theirs] = [1, 2].map((byte) => authorOf(new Uint8Array(8).fill(byte)));
  const journal = new Journal(db, { author, key: own });
  const copies = new ReplicaRows(db);
  for (let seq = 1; seq <= 9; seq++) {
    journal.append(seq, START, [new Map()], seq === 1 ? [other.publicKey] : []);
  }
  // The statement's own time is wrong too.
  const said = sign({ author: theirs, numbers: new Map([[author, 3]]), time: 5 }, other);
  copies.putStatement({
    author: authorBytes(theirs),
    slot: 0,
    bytes: packStatement(said),
    key: other.publicKey,
    time: 5,
    heard: START,
    numbers: packSeen(said.numbers),
  });
  const passed = (nowSec: number) =>
    new ReplicaProgress({
      copies,
      journal,
      author,
      key: own,
      retentionSec: 180 * DAY,
      nowSec: () => nowSec,
      believedSec: () => believedSec(db, nowSec),
    }).passed;
  assert.deepEqual(passed(START + DAY), { records: 3, dead: 3 });
  const moments = new RecordTimes(db);
  for (let day = 0; day < 7; day++) {
    const ahead = START + (4000 + day) * DAY;
    assert.equal(passed(ahead).records, 3, `day ${day}`);
    moments.add(10 + day, ahead);
  }
  // After this many days of use, the clock is believed.
  assert.deepEqual(passed(START + 4006 * DAY), { records: 9, dead: 3 });
  db.close();
});
