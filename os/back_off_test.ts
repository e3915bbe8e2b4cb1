import assert from "node:assert/strict";
import { backOffMs } from "./mod.ts";

Deno.test("backOffMs doubles up to its bound, and spreads over the upper half", () => {
  const backOff = { firstMs: 100, lastMs: 500 };
  assert.deepEqual([0, 1, 2, 3, 4, 1e9].map((n) => backOffMs(backOff, n)), [0, 100, 200, 400, 500, 500]);
  assert.deepEqual([0, 0.5, 1].map((random) => backOffMs(backOff, 3, random)), [200, 300, 400]);
  assert.equal(backOffMs({ firstMs: 0, lastMs: 500 }, 1e9), 0);
});
