import assert from "node:assert/strict";
import { concatenate } from "../../lib/concatenate.ts";
import { noise } from "../../tests/support/noise.ts";
import { isWhole, lengthAt, numberAt, RECORD_HEADER, seal } from "./record.ts";

function record(number) {
  const start = noise(RECORD_HEADER + 3, 1);
  const body = noise(9, 2);
  seal(start, { salt: 0xffff_fff0, offset: 100, number, type: 2, head: 3, body });
  return concatenate([start, body]);
}

Deno.test("a record keeps its length and its number, also beyond 32 bits", () => {
  for (const number of [1, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER]) {
    assert.deepEqual([lengthAt(record(number), 0), numberAt(record(number), 0)], [12, number]);
  }
});

Deno.test("a record is valid only unchanged, in its own segment and at its own offset", () => {
  assert.ok(isWhole(record(1), 0, 12, 0xffff_fff0, 100));
  assert.ok(!isWhole(record(1), 0, 12, 0xffff_fff0, 101));
  assert.ok(!isWhole(record(1), 0, 12, 0xffff_fff1, 100));
  for (let at = 0; at < RECORD_HEADER + 12; at++) {
    const changed = record(1);
    changed[at] ^= 0x80;
    assert.ok(!isWhole(changed, 0, 12, 0xffff_fff0, 100), `byte ${at}`);
  }
});
