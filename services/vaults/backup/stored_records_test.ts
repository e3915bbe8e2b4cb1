import assert from "node:assert/strict";
import type { BackupFile } from "../backup_file.ts";
import { storedRecordsOf, withLatestRecord } from "./stored_records.ts";

const NOW_SEC = 1_800_000_000;

function after(storedRecords: BackupFile["storedRecords"], incarnation: string, seq: number) {
  const recorded = { incarnation, seq, seqSec: 0, generation: "", point: "", snapshots: [] };
  return withLatestRecord({ storedRecords, memory: { admitted: [], recorded } });
}

Deno.test("the list of stored records is bounded, and starts again for another incarnation", () => {
  let stored: BackupFile["storedRecords"];
  for (let seq = 1; seq <= 2000; seq++) stored = after(stored, "a", seq);
  assert.ok(stored!.records.length <= 256);
  assert.deepEqual([stored!.records[0], stored!.records.at(-1)], [1, 2000]);
  assert.equal(after(stored, "a", 2000), undefined);
  assert.deepEqual(after(stored, "b", 7), { incarnation: "b", records: [7] });
});

Deno.test("stored records do not count for another incarnation, or after an incident", () => {
  const file = { storedRecords: { incarnation: "a", records: [3] }, memory: { admitted: [] } };
  assert.deepEqual(storedRecordsOf(file, "a", NOW_SEC), [3]);
  assert.deepEqual(storedRecordsOf(file, "b", NOW_SEC), []);
  assert.deepEqual(
    storedRecordsOf({ ...file, incident: { time: NOW_SEC - 60, text: "" } }, "a", NOW_SEC),
    [],
  );
});
