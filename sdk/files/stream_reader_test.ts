import assert from "node:assert/strict";
import { StreamReader } from "./stream_reader.ts";

const QUIET_MS = 1;

async function endAtSwap(stream) {
  const reader = new StreamReader({ stream }, "/news", {});
  await reader.readAhead(QUIET_MS, Infinity);
  return reader.save().end;
}

Deno.test("a stream that waits goes on after a swap", async () => {
  const end = await endAtSwap(async function* () {
    yield "first";
    await new Promise(() => {});
  });
  assert.equal(end, undefined);
});

Deno.test("a stream that never waits has a gap, also if its process stalls", async () => {
  const end = await endAtSwap(async function* () {
    for (;;) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * QUIET_MS);
      yield new Uint8Array(1 << 20);
    }
  });
  assert.equal(end, "gap");
});
