import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { packRows, RowsReader, type Value } from "./rows_stream.ts";

Deno.test("RowsReader: a stream that is cut at any byte has not ended, and can be continued", () => {
  using db = new DatabaseSync(":memory:");
  const sql = "SELECT NULL AS a, 1.5 AS b, 'ü' AS c, x'ff00' AS d";
  const [bytes] = packRows(db, [{ table: 0, sql, columns: ["a", "b", "c", "d"] }], 1024);
  for (let cut = 0; cut < bytes.length; cut++) {
    const rows: Value[][] = [];
    const reader = new RowsReader([4], (_table, values) => rows.push(values));
    reader.add(bytes.subarray(0, cut));
    assert.equal(reader.isEnded, false);
    reader.add(bytes.subarray(cut));
    assert.equal(reader.isEnded, true);
    assert.deepEqual(rows, [[null, 1.5, "ü", Uint8Array.of(255, 0)]]);
  }
});

Deno.test("RowsReader: unknown tables, oversized values and bytes after the end are refused", () => {
  const cases: [pieces: number[][], message: RegExp][] = [
    [[[1]], /table 1/],
    [[[0, 3, 255, 255, 255, 255]], /4294967295 bytes/],
    [[[255, 0, 0]], /after their end/],
    [[[255], [0, 0]], /after their end/],
  ];
  for (const [pieces, message] of cases) {
    const reader = new RowsReader([1], () => assert.fail("A row was accepted"));
    const read = () => pieces.forEach((piece) => reader.add(Uint8Array.from(piece)));
    assert.throws(read, { code: "EINVAL", message });
  }
});
