import assert from "node:assert/strict";
import { ID_BYTES } from "../chunks/mod.ts";
import { ChunkList } from "./chunk_list.ts";

Deno.test("ChunkList: returns each id with its length, in order of offset", () => {
  const chunks = Array.from({ length: 1000 }, (_, i) => ({
    id: crypto.getRandomValues(new Uint8Array(ID_BYTES)),
    length: i + 1,
  }));
  const list = new ChunkList();
  for (const step of chunks.keys()) {
    const i = step * 7 % chunks.length;
    list.add({ ...chunks[i], pack: 1, offset: i * 1000, keyId: 0 });
  }
  assert.equal(list.count, chunks.length);
  assert.deepEqual([...list.byOffset()], chunks);
});
