import assert from "node:assert/strict";
import { noise } from "../../tests/support/noise.ts";
import { RECORD_HEADER, seal } from "./record.ts";
import { repairBitFlip } from "./repair_bit_flip.ts";

const SALT = 77;
const AT = 10;
const NUMBER = 5;

/** A segment with one record, and other bytes before and after it. */
function segment(payloadBytes) {
  const bytes = noise(AT + RECORD_HEADER + payloadBytes + 50, 1);
  seal(bytes.subarray(AT), { salt: SALT, offset: AT, number: NUMBER, type: 1, head: payloadBytes });
  return bytes;
}

/** Returns the result, and the bytes that would outlast a loss of power. */
function repair(whole, flippedBits, expected = NUMBER) {
  const bytes = whole.slice();
  for (const bit of flippedBits) bytes[AT + (bit >> 3)] ^= 1 << (bit & 7);
  const damaged = bytes.slice();
  let synced = damaged;
  const file = {
    size: () => bytes.length,
    pread(into, at) {
      const part = bytes.subarray(at, at + into.length);
      into.set(part);
      return part.length;
    },
    pwrite: (data, at) => bytes.set(data, at),
    syncBlocking: () => synced = bytes.slice(),
  };
  const isRepaired = repairBitFlip(file, AT, SALT, expected);
  if (!isRepaired) assert.deepEqual(bytes, damaged);
  return { isRepaired, synced };
}

Deno.test("any one flipped bit of a short record is repaired on the disk", () => {
  const whole = segment(6);
  for (let bit = 0; bit < (RECORD_HEADER + 6) * 8; bit++) {
    assert.deepEqual(repair(whole, [bit]), { isRepaired: true, synced: whole }, `bit ${bit}`);
  }
});

Deno.test("a record with two flipped bits is left as it is", () => {
  for (const bits of [[0, 1], [3, 140], [32, 140], [64, 140], [137, 150]]) {
    assert.ok(!repair(segment(6), bits).isRepaired, `bits ${bits}`);
  }
});

Deno.test("a record with another number than the expected one is not taken for a repair", () => {
  for (const bit of [0, 32, 140]) assert.ok(!repair(segment(6), [bit], NUMBER + 1).isRepaired, `bit ${bit}`);
});

Deno.test("a long record is repaired in the fields at its beginning", () => {
  const whole = segment(5000);
  assert.deepEqual(repair(whole, [(RECORD_HEADER + 40) * 8]), { isRepaired: true, synced: whole });
});
