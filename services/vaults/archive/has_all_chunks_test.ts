import assert from "node:assert/strict";
import { encodeDescriptor } from "../../../state/chunks/mod.ts";
import { chunkStore } from "../../../state/chunks/testing/fixture.ts";
import { ContentBuilder } from "../../../state/chunks/chunk_store.ts";
import { noise } from "../../../tests/support/noise.ts";
import { keyOf } from "../objects/mod.ts";
import { hasAllChunks } from "./has_all_chunks.ts";

Deno.test("contents are incomplete without any one of their chunks or lists", async () => {
  const { gear, idOf } = chunkStore().store;
  const chunks = new Map();
  const builder = new ContentBuilder({
    gear,
    put: (bytes) => (chunks.set(keyOf(idOf(bytes)), bytes.slice()), idOf(bytes)),
  });
  builder.write(noise(1_000_000, 1));
  const content = encodeDescriptor(builder.finish());
  const vaultWithout = (lost) => ({ has: (id) => keyOf(id) !== lost, read: (id) => chunks.get(keyOf(id)) });

  assert.ok(chunks.size > 3);
  assert.equal(await hasAllChunks(vaultWithout(undefined), content), true);
  for (const lost of chunks.keys()) assert.equal(await hasAllChunks(vaultWithout(lost), content), false);
});
