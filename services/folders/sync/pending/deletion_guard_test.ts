import assert from "node:assert/strict";
import { DeletionGuard } from "./deletion_guard.ts";

Deno.test("DeletionGuard holds a large part, or everything", () => {
  const holds = (files: number, total: number) => new DeletionGuard().holds(files, total, 0);
  assert.deepEqual([holds(25, 100), holds(9, 12), holds(2, 2)], [false, false, false]);
  assert.deepEqual([holds(26, 100), holds(10, 12), holds(3, 3)], [true, true, true]);
});

Deno.test("DeletionGuard adds up a slow deletion, but not files that come and go", () => {
  const slow = new DeletionGuard();
  const build = new DeletionGuard();
  let total = 100;
  for (; !slow.holds(5, total, 0); total -= 5) slow.passed(5, total, 0);
  assert.equal(total, 75);
  assert.ok(!slow.holds(5, total, 11 * 60_000));
  for (let round = 0; round < 20; round++) {
    assert.ok(!build.holds(10, 110, round));
    build.passed(10, 110, round);
  }
});

Deno.test("DeletionGuard lets through what was confirmed, once", () => {
  const guard = new DeletionGuard();
  guard.allow(50, 0);
  assert.ok(guard.holds(100, 100, 0));
  assert.ok(!guard.holds(50, 100, 0));
  guard.passed(50, 100, 0);
  assert.ok(guard.holds(50, 50, 0));
});
