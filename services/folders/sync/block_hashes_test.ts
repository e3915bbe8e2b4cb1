import assert from "node:assert/strict";
import { chunkIds, Cutter, gearTable } from "../../../state/chunks/mod.ts";
import { BlockHashes, blocksOf, hasCuts, hashLike, isFirstBlock, isHashOfZeros } from "./block_hashes.ts";
import { BLOCK_BYTES, blockCount, hashOf } from "./entry.ts";
import { noise } from "../../../tests/support/noise.ts";

const KEY = noise(32, 0);
const idOf = chunkIds(KEY);

Deno.test("hashes from chunk ids equal those of the bytes at the same cuts, and show any change", () => {
  for (const [seed, size] of [3 * BLOCK_BYTES, 3 * BLOCK_BYTES + 1, 3_900_000].entries()) {
    const bytes = noise(size, seed).fill(0, 900_000, 2_200_000);
    const hashes = new BlockHashes(size, idOf);
    const cutter = new Cutter(gearTable(KEY), {
      data: (chunk) => hashes.chunk(chunk, idOf(chunk)),
      hole: (length) => hashes.hole(length),
    });
    cutter.write(bytes);
    cutter.finish();
    const blocks = blocksOf(hashes.joined);
    assert.equal(blocks.length, blockCount(size));
    assert.ok(hasCuts(blocks[0]) && isHashOfZeros(blocks[1]));
    for (const [block, hash] of blocks.entries()) {
      const own = bytes.slice(block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES);
      assert.equal(hashLike(hash, block, own, idOf), hash);
      assert.equal(hashLike(hashOf("a base of format 7"), block, own, idOf), hashOf(own));
      assert.equal(isFirstBlock(hashes.joined, own), block === 0);
      const edits = [0, own.length >> 1, own.length - 1].map((at) => own.with(at, own[at] ^ 1));
      for (const edited of [...edits, own.subarray(0, -1), own.subarray(0, own.length >> 1)]) {
        assert.notEqual(hashLike(hash, block, edited, idOf), hash);
      }
    }
  }
});
