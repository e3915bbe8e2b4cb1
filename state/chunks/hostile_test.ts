/** Maliciously crafted lists: each matches its id, but they describe no sensible content. */
import assert from "node:assert/strict";
import { chunkStore, randomBytes } from "./testing/fixture.ts";
import { type ChunkStore, type Descriptor, recut } from "./mod.ts";

const ENTRIES = 4096;

/** A list with `count` equal entries. */
function list(store: ChunkStore, length: number, id: Uint8Array, count = 1): Uint8Array {
  const bytes = new Uint8Array(count * 40);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < count; i++) {
    view.setBigUint64(i * 40, BigInt(length), true);
    bytes.set(id, i * 40 + 8);
  }
  return store.put(bytes);
}

/** A content of 2^48 bytes that repeats one chunk through four lists. */
function endless(store: ChunkStore): Descriptor {
  let id = store.put(new Uint8Array([7]));
  for (let depth = 0; depth < 4; depth++) id = list(store, ENTRIES ** depth, id, ENTRIES);
  return { size: ENTRIES ** 4, depth: 4, id };
}

Deno.test("marking is fast for a content whose few lists repeat each other exponentially", () => {
  const { store, reader } = chunkStore();
  const content = endless(store);
  assert.equal(new Set(Array.from(reader.ids(content), (id) => id.join())).size, 5);
  const into = new Uint8Array(3);
  assert.equal(reader.read(content, 2 ** 47, into), 3);
  assert.deepEqual([...into], [7, 7, 7]);
});

Deno.test("a change to a content with too many pieces is refused before it exhausts memory", () => {
  const { store, reader } = chunkStore();
  const content = endless(store);
  const before = Deno.memoryUsage().rss;
  const now = { size: content.size, read: (_: number, into: Uint8Array) => void into.fill(7) };
  assert.throws(
    () => recut(store, reader.open(content), now, [{ offset: 5, length: 1 }]),
    { code: "EFBIG", message: /more than 8388608 pieces/ },
  );
  const taken = (Deno.memoryUsage().rss - before) / (1 << 20);
  assert.ok(taken < 1000, `${taken} MiB`);
});

Deno.test("a chunk that is referred to as a list but is none has no live entries", () => {
  const { store, reader } = chunkStore();
  const id = store.put(randomBytes(1000));
  assert.deepEqual([...reader.ids({ size: 5000, depth: 1, id })], [id]);
});
