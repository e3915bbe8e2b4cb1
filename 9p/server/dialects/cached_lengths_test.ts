import assert from "node:assert/strict";
import { CachedLengths } from "./cached_lengths.ts";

Deno.test("a replacement waits for the kernel even if its length has dropped out of the table", async () => {
  const lengths = new CachedLengths();
  const sentMs = performance.now();
  for (let file = 0; file < 5000; file++) lengths.sent(file, 1);
  await lengths.replace(0, 2);
  assert.ok(performance.now() - sentMs > 1000);
});
