import assert from "node:assert/strict";
import { FREED_BYTES_MIN } from "../../../lib/free_now.ts";
import { type ChunkReader, encodeDescriptor, ID_BYTES } from "../../chunks/mod.ts";
import { ThinReads } from "./thin_reads.ts";

Deno.test("a chunk that is dropped while reads wait for it is freed only after they have copied it", async () => {
  const chunk = new Uint8Array(FREED_BYTES_MIN).fill(7);
  const content = encodeDescriptor({ size: chunk.length, depth: 0, id: new Uint8Array(ID_BYTES) });
  const asked = Promise.withResolvers<void>();
  const arrival = Promise.withResolvers<{ chunks: Uint8Array[] }>();
  const { signal } = new AbortController();
  const reads = new ThinReads({
    reader: {} as ChunkReader,
    signal,
    find: () => undefined,
    readHere: () => assert.fail("no folder has it"),
    readElsewhere: () => (asked.resolve(), arrival.promise),
    fetchLists: () => undefined,
    areFoldersPresent: () => true,
  });
  const both = Promise.all([0, 100].map((offset) => reads.read(content, offset, 3, signal)));
  await asked.promise;
  reads.clear();
  arrival.resolve({ chunks: [chunk] });
  assert.deepEqual(await both, [Uint8Array.of(7, 7, 7), Uint8Array.of(7, 7, 7)]);
  assert.equal(chunk.length, 0);
  reads.clear();
});
