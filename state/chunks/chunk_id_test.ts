import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { noise } from "../../tests/support/noise.ts";
import { chunkIds, chunkSum, ID_BYTES, isSameId } from "./chunk_id.ts";

const KEY = noise(32, 1);
const flipped = (bytes, at) => bytes.with(at, bytes[at] ^ 1);

Deno.test("a chunk of any size has the id that stored volumes use, whatever was hashed before", () => {
  const idOf = chunkIds(KEY);
  const chunks = [4096, 1, 4097, 0, 4095, 70_000].map((size) => noise(size, size));
  const expected = chunks.map((bytes) =>
    createHash("sha256").update(KEY).update(new Uint8Array(32)).update(bytes).update(KEY).digest("hex")
  );
  assert.deepEqual(chunks.map(idOf).map((id) => id.toHex()), expected);
});

Deno.test("ids that differ in any byte are different, and a checksum covers both the id and the bytes", () => {
  const bytes = noise(ID_BYTES, 2);
  const id = chunkIds(KEY)(bytes);
  assert.ok(isSameId(id, id.slice()));
  for (let at = 0; at < ID_BYTES; at++) {
    assert.ok(!isSameId(id, flipped(id, at)));
    assert.notEqual(chunkSum(flipped(id, at), bytes), chunkSum(id, bytes));
    assert.notEqual(chunkSum(id, flipped(bytes, at)), chunkSum(id, bytes));
  }
});
