import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { concatenate } from "../../../../lib/concatenate.ts";
import { chunkIds } from "../../../../state/chunks/mod.ts";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { noise } from "../../../../tests/support/noise.ts";
import { seal } from "../../format/seal.ts";
import { partName } from "../part_name.ts";
import { writePack } from "./write_pack.ts";

const KEY = noise(32, 0);
const BYTES = 100;
const CHUNKS = [1, 2, 3].map((seed) => noise(BYTES, seed));
const RIGHTS = { uid: Deno.uid(), gid: Deno.gid(), mode: 0o640, sec: 1000, nsec: 0 };

/** Restores files from one pack. A file's `chunks` has the chunk's index for each 100 bytes, or null for a hole. */
function restore(files, damagedChunk?) {
  const { ref, sealed } = seal(concatenate(CHUNKS));
  if (damagedChunk !== undefined) sealed[damagedChunk * BYTES + 7] ^= 1;
  const pieces = files.map(({ chunks }) => [...chunks.entries()].filter(([, chunk]) => chunk !== null));
  return writePack({
    chunkKey: KEY,
    ref,
    sealed,
    files: files.map((file, i) => ({
      size: file.chunks.length * BYTES,
      count: pieces[i].length,
      rights: RIGHTS,
      ...file,
    })),
    pieces: Float64Array.from(pieces.flat().flatMap(([at, chunk]) => [chunk * BYTES, BYTES, 0, at * BYTES])),
    ids: concatenate(pieces.flat().map(([, chunk]) => chunkIds(KEY)(CHUNKS[chunk]))),
  });
}

const contentsOf = (chunks) => concatenate(chunks.map((chunk) => CHUNKS[chunk] ?? new Uint8Array(BYTES)));

Deno.test("a file whose chunks are whole gets its name, bytes, mode and time", () =>
  inFolder(async (folder) => {
    const files = [[0, 1, 2], [2, null, 0, 0]].map((chunks, i) => ({ target: `${folder}/${i}`, chunks }));
    assert.deepEqual(restore(files), { isAuthentic: true, unfinished: [] });
    for (const { target, chunks } of files) {
      assert.deepEqual(await Deno.readFile(target), contentsOf(chunks));
      const { mode, mtime } = await Deno.stat(target);
      assert.deepEqual([mode & 0o7777, mtime.getTime()], [0o640, 1_000_000]);
    }
  }));

Deno.test("a file with a damaged chunk at any place does not get its name, and the pack's other files do", () =>
  inFolder(async (folder) => {
    for (const damaged of [0, 1, 2]) {
      const hit = { target: `${folder}/hit${damaged}`, chunks: [0, 1, 2] };
      const spared = { target: `${folder}/spared${damaged}`, chunks: [(damaged + 1) % 3] };
      const { isAuthentic, unfinished } = restore([hit, spared], damaged);
      assert.ok(!isAuthentic);
      assert.ok(!existsSync(hit.target));
      const inode = (await Deno.stat(partName(hit.target))).ino % 2 ** 32;
      assert.deepEqual(unfinished, [{ index: 0, inode, damaged: [damaged], isFilled: false }]);
      assert.deepEqual(await Deno.readFile(spared.target), contentsOf(spared.chunks));
    }
  }));

Deno.test("a file that one pack does not fill keeps its hidden name, and the next pack writes into it", () =>
  inFolder(async (folder) => {
    const target = `${folder}/file`;
    const [{ inode, isFilled }] = restore([{ target, chunks: [0, null] }]).unfinished;
    assert.equal(isFilled, false);
    assert.equal(restore([{ target, inode, chunks: [null, 1] }]).unfinished.length, 1);
    assert.ok(!existsSync(target));
    assert.deepEqual(await Deno.readFile(partName(target)), contentsOf([0, 1]));
  }));

Deno.test("a file that cannot be written is reported, and does not stop the next one", () =>
  inFolder(async (folder) => {
    const files = [
      { target: `${folder}/missing/file`, chunks: [0, 1] },
      { target: `${folder}/next`, chunks: [2] },
    ];
    assert.deepEqual(restore(files).unfinished.map(({ index, error }) => [index, error.errno]), [[0, 2]]);
    assert.deepEqual(await Deno.readFile(`${folder}/next`), CHUNKS[2]);
  }));
