import assert from "node:assert/strict";
import { BATCH_BYTES, BatchBytes } from "./batch_bytes.ts";

Deno.test("each file of a batch keeps its bytes, although the scratch room and the buffers are used again", () => {
  const batch = new BatchBytes();
  for (let round = 0; round < 3; round++) {
    const added: Uint8Array[] = [];
    // The last file does not fit into the shared buffer.
    for (let i = 0; batch.length < BATCH_BYTES; i++) {
      added.push(batch.add(batch.scratch(900_000).subarray(0, 900_000).fill(10 * round + i)));
    }
    const shared = batch.take()!;
    const sent = structuredClone({ added, shared }, { transfer: [shared.buffer as ArrayBuffer] });
    assert.deepEqual(
      sent.added.map((bytes) => [bytes.length, bytes[0], bytes.at(-1)]),
      added.map((_, i) => [900_000, 10 * round + i, 10 * round + i]),
    );
    batch.reuse(sent.shared);
  }
});
