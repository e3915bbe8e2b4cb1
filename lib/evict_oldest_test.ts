import assert from "node:assert/strict";
import { evictOldest } from "./evict_oldest.ts";

Deno.test("evictOldest: nothing goes within the bound, and the oldest sixteenth beyond it", () => {
  const table = new Set(Array(32).keys());
  evictOldest(table, 32);
  assert.equal(table.size, 32);
  evictOldest(table.add(32), 32);
  assert.deepEqual([table.size, ...table.keys().take(1)], [30, 3]);
});

Deno.test("evictOldest: what an eviction adds goes too", () => {
  const table = new Set(["child"]);
  evictOldest(table, 0, (key) => table.delete(key) && key === "child" && table.add("parent"));
  assert.equal(table.size, 0);
});
