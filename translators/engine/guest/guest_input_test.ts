import assert from "node:assert/strict";
import type { FileInput } from "../../wasi/mod.ts";
import { guestInput } from "./guest_input.ts";

const BYTES = Uint8Array.from({ length: 4 << 20 }, (_, at) => at / 4096);

/** Reads 512 bytes at every `step`, and says how many bytes each request asked for. */
function requestsFor(step: number) {
  const counts: number[] = [];
  const input = guestInput(
    (at, count) => (counts.push(count), BYTES.subarray(at, at + count)),
    BYTES.length,
  ) as FileInput;
  const into = new Uint8Array(512);
  for (let at = 0; at < BYTES.length; at += step) {
    assert.equal(input.readAt(into, at), 512);
    assert.deepEqual(into, BYTES.subarray(at, at + 512));
  }
  return counts;
}

Deno.test("a guest that skips little gets large chunks, and one that skips much gets small ones", () => {
  assert.ok(requestsFor(5 * 1024).length < 24);
  assert.deepEqual(new Set(requestsFor(1 << 20)), new Set([16 * 1024]));
});
