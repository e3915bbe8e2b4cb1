/** A disk that fails for a moment must not make chunks look unused, complete or durable. */
import assert from "node:assert/strict";
import { type ErrnoName, NineError } from "../../os/mod.ts";
import { SimulatedDisk } from "../disk/testing/simulated_disk.ts";
import { CHUNK_MAX, type Packs } from "./mod.ts";
import { chunkStore, randomBytes } from "./testing/fixture.ts";

function failReads(packs: Packs, code: ErrnoName, count: number): void {
  const read = packs.read.bind(packs);
  packs.read = (...args) => {
    if (count-- > 0) throw new NineError(code, "The read fails");
    read(...args);
  };
}

Deno.test("marking finds every live chunk although the first read of their list fails", () => {
  for (const code of ["EIO", "EMFILE"] as const) {
    const { store, reader, packs, index } = chunkStore();
    const content = store.putContent(randomBytes(2 * CHUNK_MAX));
    failReads(packs, code, 1);
    assert.deepEqual(new Set(reader.ids(content).map((id) => id.toHex())), new Set(index.chunks.keys()));
  }
});

Deno.test("marking fails if a list stays unreadable", () => {
  const { store, reader, packs } = chunkStore();
  const content = store.putContent(randomBytes(2 * CHUNK_MAX));
  failReads(packs, "EIO", Infinity);
  assert.throws(() => [...reader.ids(content)], { code: "EIO" });
});

Deno.test("a content does not count as complete because the pack with its list cannot be opened", () => {
  const { store, reader, packs, index } = chunkStore();
  const content = store.putContent(randomBytes(2 * CHUNK_MAX));
  const [missing] = index.chunks.keys();
  index.chunks.delete(missing);
  failReads(packs, "EMFILE", 1);
  assert.throws(() => [...reader.lacking(content)], { code: "EMFILE" });
  assert.deepEqual(Array.from(reader.lacking(content), ({ id }) => id.toHex()), [missing]);
});

Deno.test("after a failed blocking sync the packs refuse all writes and syncs", () => {
  const disk = new SimulatedDisk();
  const { packs } = chunkStore({ disk });
  packs.append(randomBytes(10));
  disk.failSyncs = 1;
  const refusal = { code: "EIO", message: /accept no writes/ };
  assert.throws(() => packs.syncBlocking(), refusal);
  assert.throws(() => packs.syncBlocking(), refusal, "a second sync would succeed without the lost pages");
  assert.throws(() => packs.append(randomBytes(10)), refusal);
  assert.throws(() => packs.roll(), refusal);
  assert.throws(() => packs.adopt("spool", () => true), refusal);
});
