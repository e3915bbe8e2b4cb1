import assert from "node:assert/strict";
import { shortSize } from "./bytes_text.ts";

Deno.test("shortSize writes sizes as ls -h does", () => {
  const sizes = [0, 1023, 1024, 1025, 10_188, 10_300, 1_048_576, 5_000_000_000];
  assert.deepEqual(sizes.map(shortSize), ["0", "1023", "1.0K", "1.1K", "10K", "11K", "1.0M", "4.7G"]);
});
