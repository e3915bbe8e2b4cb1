import assert from "node:assert/strict";
import { zstdCompressSync } from "node:zlib";
import { CHUNK_MAX } from "../../../state/chunks/mod.ts";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { noise } from "../../../tests/support/noise.ts";
import { packCatalog, unpackCatalog } from "./catalog.ts";
import { compressChunk, expandChunk } from "./compression.ts";

const text = (length: number) => new Uint8Array(noise(length, 1)).map((byte) => 97 + byte % 16);

Deno.test("text of any chunk's size shrinks and comes back, and noise stays as it is", () => {
  for (const length of [200, 4096, 131_072, 131_073, CHUNK_MAX]) {
    const frame = compressChunk(text(length))!;
    assert.ok(frame.length < 0.7 * length);
    assertBytes(expandChunk(frame, length)!, text(length));
    assert.equal(compressChunk(noise(length, 1)), undefined);
  }
  assert.equal(compressChunk(text(CHUNK_MAX + 1)), undefined);
});

Deno.test("a frame expands only to the length in the catalog, which is at most that of a chunk", () => {
  const frame = compressChunk(text(5000))!;
  for (const length of [4999, 5001]) assert.equal(expandChunk(frame, length), undefined);
  for (const bad of [frame.subarray(0, -1), noise(100, 1), new Uint8Array()]) {
    assert.equal(expandChunk(bad, 5000), undefined);
  }
  // RFC 8878, 3.1.1: a header with a window of 128 KiB, and 64 GiB in blocks that each repeat one byte.
  const endless = Uint8Array.fromHex(`28b52ffd0038${"02001000".repeat(2 ** 19)}`);
  assert.equal(expandChunk(endless.subarray(0, 14), CHUNK_MAX)?.length, CHUNK_MAX);
  assert.equal(expandChunk(endless, CHUNK_MAX), undefined);
  assert.equal(expandChunk(zstdCompressSync(text(5000)), 5000), undefined, "its window has 2 MiB");

  const ref = { name: "0".repeat(32), key: "0".repeat(64), bytes: 9 };
  const packs = (plainLength: number) => [{ ref, chunks: [{ id: "a".repeat(32), length: 9, plainLength }] }];
  assert.deepEqual(unpackCatalog(packCatalog(packs(CHUNK_MAX))), packs(CHUNK_MAX));
  assert.throws(() => unpackCatalog(packCatalog(packs(CHUNK_MAX + 1))), /262144 are allowed/);
});
